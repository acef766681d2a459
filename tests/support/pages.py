"""Read the page of a comparison as a browser would."""

from html.parser import HTMLParser


class Page(HTMLParser):
    """The text of a page, its lists by heading, the rows of its table, its tags and what it loads."""

    def __init__(self, path):
        super().__init__()
        self.lists = {}
        self.rows = []
        self.best_rows = []
        self.tags = set()
        self.sources = []
        self.text = ""
        self._start = 0
        self._heading = ""
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        self.tags.add(tag)
        self.sources += [attributes[name] for name in ("src", "href") if name in attributes]
        if tag in ("h2", "li", "th", "td"):
            self._start = len(self.text)
        if tag == "tr" and "tbody" in self.tags:
            if attributes.get("class") == "recommended":
                self.best_rows.append(len(self.rows))
            self.rows.append([])

    def handle_data(self, data):
        self.text += data.replace("\N{NO-BREAK SPACE}", " ")

    def handle_endtag(self, tag):
        content = self.text[self._start :]
        if tag == "h2":
            self._heading = content
        elif tag == "li":
            self.lists.setdefault(self._heading, []).append(content)
        elif tag in ("th", "td") and self.rows:
            self.rows[-1].append(content)
