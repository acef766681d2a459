"""Run the notebooks and store their outputs.

A second run produces identical files. Notebooks named 9x_... need data sets, and are skipped if these are missing.
"""

import argparse
import ast
import sys
from base64 import b64decode
from pathlib import Path

import nbformat

from scalemodel import datasets
from scalemodel.plan.report import notebooks

NOTEBOOKS = Path(__file__).resolve().parents[2] / "notebooks"
PICTURES = NOTEBOOKS / "pictures"


def needs(path: Path) -> list[str]:
    """Return the data sets that a notebook lists as ``NEEDS = [...]`` in its first code cell."""
    for cell in nbformat.read(path, as_version=4).cells:
        if cell.cell_type == "code":
            for line in ast.parse(cell.source).body:
                if isinstance(line, ast.Assign) and getattr(line.targets[0], "id", "") == "NEEDS":
                    return list(ast.literal_eval(line.value))
            break
    return []


def missing(path: Path) -> list[str]:
    """Return the data sets that a notebook needs and that are not available."""
    return [name for name in needs(path) if not datasets.available(name)]


def store(path: Path) -> None:
    """Run a notebook and store its outputs. Save its main chart in pictures/ for the README and the galleries."""
    (PICTURES / f"{path.stem}.png").write_bytes(b64decode(gallery_picture(notebooks.store(path))))


def gallery_picture(book: nbformat.NotebookNode) -> str:
    """Return the picture of the cell with the tag "gallery", in base64."""
    (cell,) = (cell for cell in book.cells if "gallery" in cell.metadata.get("tags", []))
    return str(next(output.data["image/png"] for output in cell.outputs if "image/png" in output.get("data", {})))


def main() -> int:
    """Run the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("notebooks", nargs="*", type=Path, help="notebooks to run (default: all)")
    paths = parser.parse_args().notebooks or sorted(NOTEBOOKS.glob("*.ipynb"))
    if absent := [path for path in paths if not path.is_file()]:
        parser.error(f"there is no notebook {absent[0]}")
    for path in paths:
        if lacking := missing(path):
            print(f"{path.name}: skipped, as it needs the data set {', '.join(lacking)} (see notebooks/README.md)")
    ready = [path for path in paths if not missing(path)]
    PICTURES.mkdir(exist_ok=True)
    return 1 if notebooks.refresh(ready, store) else 0


if __name__ == "__main__":
    sys.exit(main())
