"""Checks that the built site contains everything that its pages load."""

import re
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

_CSS_URL = re.compile(r"""(?:url\(\s*["']?|@import\s*["'])([^"')]+)""")


class _Resources(HTMLParser):
    """A parser that collects the URLs that an HTML or SVG file loads without a click."""

    def __init__(self) -> None:
        super().__init__()
        self.urls: list[str] = []
        self._in_style = False

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self._in_style = tag == "style"
        is_link = tag == "a" or ("rel", "canonical") in attrs
        for name, value in attrs:
            if not value:
                continue
            if name in ("src", "data", "poster") or (name.endswith("href") and not is_link):
                self.urls.append(value)
            elif name == "srcset":
                self.urls += re.findall(r"(?:^|,)\s*([^\s,]+)", value)
            elif name == "style":
                self.urls += _CSS_URL.findall(value)

    def handle_endtag(self, tag: str) -> None:
        self._in_style = False

    def handle_data(self, data: str) -> None:
        if self._in_style:
            self.urls += _CSS_URL.findall(data)


def _loaded_by(file: Path) -> list[str]:
    if file.suffix == ".css":
        # Removes comments and embedded images, which can contain other URLs.
        css = re.sub(r"""(?s)/\*.*?\*/|(["'])data:.*?\1""", "", file.read_text(encoding="utf-8"))
        return _CSS_URL.findall(css)
    if file.suffix in (".html", ".svg"):
        parser = _Resources()
        parser.feed(file.read_text(encoding="utf-8"))
        return parser.urls
    return []


def resource_problems(site: Path) -> Iterator[str]:
    for file in sorted(site.rglob("*")):
        for url in _loaded_by(file) if file.is_file() else []:
            parts = urlsplit(url.strip())
            if parts.netloc or parts.scheme not in ("", "data"):
                yield f"{file.relative_to(site)} loads {url} from another host"
            elif not parts.scheme and not (file.parent / unquote(parts.path)).exists():
                yield f"{file.relative_to(site)} loads {url}, which is not in the site"
