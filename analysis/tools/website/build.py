"""Collect the sources of the site in a temporary folder, and run Sphinx on them."""

import shutil
import tempfile
from pathlib import Path

import write_commands
from sphinx.cmd.build import build_main

from . import api, gallery, pages


def build(folder: Path) -> int:
    """Replace a folder with the site, and return the exit status of Sphinx."""
    shutil.rmtree(folder, ignore_errors=True)
    with tempfile.TemporaryDirectory() as scratch:
        sources = Path(scratch) / "sources"
        pages.write_pages(sources)
        with (sources / pages.site_path(write_commands.PAGE)).open("a", encoding="utf-8") as page:
            page.write(write_commands.help_sections())
        gallery.write_gallery(sources)
        api.write_api(sources)
        options = ["--quiet", "--fail-on-warning", "--conf-dir", str(Path(__file__).parent)]
        return build_main([*options, "--doctree-dir", f"{scratch}/doctrees", str(sources), str(folder)])
