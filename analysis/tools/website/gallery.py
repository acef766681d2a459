"""Copy the stored notebooks, and show the tables of their README as cards with thumbnails."""

import re
import shutil
from pathlib import Path

import nbformat

from .pages import ROOT, toctree, with_site_links, write

NOTEBOOKS = ROOT / "notebooks"

LINK = re.compile(r"\]\((\w+)\.ipynb\)")
PLAN_LINK = re.compile(r"\[[^]]+\]\([^)]+\.toml\)")

CARD = """:::{{grid-item-card}} {title}
:img-top: pictures/{name}.png
:img-alt: The main figure of the notebook
:link: {name}
:link-type: doc
:link-alt: {title}
:::
"""

HOW_TO_RUN = "These are stored outputs. To change them, [run the notebook](README.md#run-them-for-your-plan)."


def write_gallery(sources: Path) -> None:
    """Write the notebooks and their thumbnails into the sources of the site, and put their cards on their README."""
    shutil.copytree(NOTEBOOKS / "pictures", sources / "notebooks" / "pictures", dirs_exist_ok=True)
    for path in sorted(NOTEBOOKS.glob("*.ipynb")):
        write(sources / "notebooks" / path.name, nbformat.writes(_for_reading(path, sources)))
    page = sources / "notebooks" / "README.md"
    sections = page.read_text(encoding="utf-8").split("\n## ")
    write(page, "\n## ".join(_as_cards(section) if LINK.search(section) else section for section in sections))


def _for_reading(path: Path, sources: Path) -> nbformat.NotebookNode:
    notebook = nbformat.read(path, as_version=4)
    for cell in notebook.cells:
        if cell.cell_type == "markdown":
            cell.source = with_site_links(cell.source, path, sources)
    notebook.cells[0].source += f"\n\n*{HOW_TO_RUN}*"
    return notebook


def _as_cards(section: str) -> str:
    heading = section.partition("\n")[0]
    names = LINK.findall(section)
    cards = "\n".join(CARD.format(title=_title(name), name=name) for name in names)
    grid = f"::::{{grid}} 1 2 2 3\n:gutter: 3\n:class-container: gallery\n\n{cards}::::\n"
    plans = ", ".join(dict.fromkeys(PLAN_LINK.findall(section)))
    downloads = f"\nExample plans: {plans}.\n" if plans else ""
    return f"{heading}\n\n{grid}{downloads}" + toctree(names)


def _title(name: str) -> str:
    notebook = nbformat.read(NOTEBOOKS / f"{name}.ipynb", as_version=4)
    return str(notebook.cells[0].source.splitlines()[0].removeprefix("# "))
