"""Write build/report/index.html: a gallery of the notebooks, and the report of the README's plan."""

import re
import tomllib
from base64 import b64encode
from html import escape, unescape
from io import BytesIO
from pathlib import Path

import jinja2
import nbformat
from matplotlib.mathtext import math_to_image
from nbconvert import HTMLExporter

from scalemodel.plan import read_plan
from scalemodel.plan.report.notebooks import without_manual_links

NOTEBOOKS = Path(__file__).resolve().parents[2] / "notebooks"
BUILD = NOTEBOOKS.parent / "build" / "report"
SUMMARIES = Path(__file__).with_name("notebook_summaries.toml")
PLAN = NOTEBOOKS / "orders.toml"

STYLE = """
body { font: 16px/1.55 system-ui, sans-serif; color: #1a1a1a; max-width: 62rem; margin: 2rem auto; padding: 0 1rem }
h1 { font-size: 1.7rem; line-height: 1.25 } h2 { font-size: 1.4rem; margin-top: 3rem } h3 { margin: 0 0 .3rem }
a { color: #0173b2 } :not(pre) > code { overflow-wrap: anywhere } img { max-width: 100%; height: auto }
table { display: block; overflow-x: auto; border-collapse: collapse; font-size: .9rem; margin: .8rem 0 }
th, td { padding: .25rem .7rem; text-align: right; border: 0; border-bottom: 1px solid #ddd }
pre { background: #f6f6f6; padding: .7rem; overflow-x: auto; font-size: .85rem }
summary { cursor: pointer; color: #666; font-size: .85rem }
blockquote { border-left: 4px solid #0173b2; margin-left: 0; padding-left: 1rem }
.formula { display: block; margin: 0 auto; zoom: 1.3 }
.anchor-link { display: none }
.gallery { display: grid; grid-template-columns: 1fr 1fr; gap: 1.5rem }
.card { color: inherit; text-decoration: none; border: 1px solid #ddd; border-radius: 6px; padding: .8rem }
.card:hover { border-color: #0173b2 }
.card img { display: block; width: 100%; aspect-ratio: 16 / 9; object-fit: contain }
.card h3 { color: #0173b2; font-size: 1.05rem; line-height: 1.3; margin-top: .7rem } .card p { margin: 0 }
@media (max-width: 44rem) {
  .gallery { grid-template-columns: 1fr; gap: 2rem }
  .card { border: 0; padding: 0 } .card img { aspect-ratio: auto }
  table { font-size: .8rem } th, td { padding: .25rem .35rem }
  blockquote { margin-right: 0 }
}
"""

FOLDED = """{%- extends 'basic/index.html.j2' -%}
{%- block input_group -%}
{%- if 'hide-input' not in cell.metadata.tags -%}{{ super() }}
{%- else -%}<details><summary>code</summary>{{ super() }}</details>{%- endif -%}
{%- endblock input_group -%}
"""
"""Folds the cells that JupyterLab folds."""

BACK = '<p><a href="index.html">All notebooks</a></p>'

PAGE = """<!doctype html><html lang="en"><meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1"><title>{{ title }}</title>
<style>{{ style | safe }}</style>
{{ back | safe }}
{{ body | safe }}
</html>
"""

INDEX = """<!doctype html><html lang="en"><meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1"><title>scalemodel: notebooks</title>
<style>{{ style | safe }}</style>
<h1>scalemodel: a scale model of your cluster</h1>
<p>The notebooks teach trade-offs, and then apply them to a plan. These pages show the stored outputs, and
<code>./dev lab</code> opens the notebooks themselves. See also an <a href="#reports">example of a report</a>.</p>
{% for heading, cards in sections.items() %}
<h2>{{ heading }}</h2>
<div class="gallery">
{% for card in cards %}
<a class="card" href="{{ card.name }}.html"><img src="data:image/png;base64,{{ card.picture }}" alt="">
<h3>{{ card.title }}</h3><p>{{ card.summary }}</p></a>
{% endfor %}
</div>
{% endfor %}
<h2 id="reports">Report of an example plan</h2>
<p><code>scalemodel report PLAN</code> writes such a page for your own plan.</p>
<p><a href="{{ report }}.html">{{ title }}</a></p>
<h2>Manual</h2>
<p><code>./dev docs</code> writes the manual, with the API reference, to <code>build/docs/index.html</code>.</p>
</html>
"""


FORMULA = re.compile(r"(?<=<p>)\$\$(.+?)\$\$(?=</p>)", re.DOTALL)


def formula(match: re.Match[str]) -> str:
    """Draw a displayed formula as an image, so that the page needs no script from the network."""
    source, image = unescape(match[1]).strip(), BytesIO()
    math_to_image(f"${source}$".replace(r"\frac", r"\dfrac"), image, format="svg")
    encoded = b64encode(image.getvalue()).decode()
    return f'<img class="formula" alt="{escape(source)}" src="data:image/svg+xml;base64,{encoded}">'


def with_report_links(body: str) -> str:
    """Point the links of a notebook to the pages of other notebooks, and to the files in the repository."""
    body = re.sub(r'href="(?![a-z]+:|#|\w+\.ipynb")', 'href="../../notebooks/', body)
    return re.sub(r'(href="\w+)\.ipynb"', r'\1.html"', body)


def report() -> Path:
    """Write a page for the example plan and each notebook, and the index; return the index."""
    BUILD.mkdir(parents=True, exist_ok=True)
    for old in BUILD.glob("*.html"):
        old.unlink()
    write_notebook_pages()
    plan = read_plan(PLAN)
    page = plan.report(BUILD / f"{PLAN.stem}.html")
    page.write_text(page.read_text(encoding="utf-8").replace("<main>", f"<main>{BACK}", 1), encoding="utf-8")
    index = BUILD / "index.html"
    index.write_text(render(INDEX, sections=gallery(), report=PLAN.stem, title=plan.title), encoding="utf-8")
    return index


def render(template: str, **values: object) -> str:
    """Return the HTML of a page."""
    return jinja2.Environment(autoescape=True).from_string(template).render(style=STYLE, back=BACK, **values)


def write_notebook_pages() -> None:
    """Write a page with the stored outputs of each notebook."""
    exporter = HTMLExporter(
        template_file="folded",
        extra_loaders=[jinja2.DictLoader({"folded": FOLDED})],
        embed_images=True,
        exclude_input_prompt=True,
        exclude_output_prompt=True,
    )
    for path in sorted(NOTEBOOKS.glob("*.ipynb")):
        book = nbformat.read(path, as_version=4)
        for cell in book.cells:
            if cell.cell_type == "markdown":
                cell.source = without_manual_links(cell.source)
        body = FORMULA.sub(formula, exporter.from_notebook_node(book)[0])
        body = with_report_links(body)
        text = render(PAGE, title=title_of(book), body=body)
        (BUILD / f"{path.stem}.html").write_text(text, encoding="utf-8")


def title_of(book: nbformat.NotebookNode) -> str:
    """Return the first heading of a notebook."""
    return str(book.cells[0].source.splitlines()[0].removeprefix("# "))


def gallery() -> dict[str, list[dict[str, str]]]:
    """Return the cards of the notebooks by heading, in the order of their README."""
    summaries = tomllib.loads(SUMMARIES.read_text(encoding="utf-8"))
    page = (NOTEBOOKS / "README.md").read_text(encoding="utf-8")
    return {
        section.splitlines()[0]: [card(name, summaries[name]) for name in names]
        for section in page.split("\n## ")
        if (names := re.findall(r"\((\w+)\.ipynb\) \|", section))
    }


def card(name: str, summary: str) -> dict[str, str]:
    """Return what the gallery shows of a notebook."""
    return {
        "name": name,
        "title": title_of(nbformat.read(NOTEBOOKS / f"{name}.ipynb", as_version=4)),
        "picture": b64encode((NOTEBOOKS / "pictures" / f"{name}.png").read_bytes()).decode(),
        "summary": summary,
    }


if __name__ == "__main__":
    print(f"\nWrote {report().relative_to(NOTEBOOKS.parent)}, a gallery of the notebooks. Open it in a browser.")
    print("Next: ./dev lab opens the notebooks in JupyterLab.")
