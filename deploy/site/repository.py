"""The files of the repository, and the pages that show those that are not Markdown."""

import posixpath
import re
import subprocess
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

from pygments.lexers import find_lexer_class_for_filename


def resolve(page: str, url: str) -> str | None:
    """Returns the path in the repository that a page's link names, or None if it names none."""
    parts = urlsplit(url)
    if parts.scheme or parts.netloc or not parts.path:
        return None
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), unquote(parts.path)))


class Repository:
    """A Git checkout without its ignored files, so that no link can publish keys or build output.

    All paths are relative to the root, and use slashes.
    """

    def __init__(self, root: Path) -> None:
        command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        listed = subprocess.check_output(command, cwd=root, encoding="utf-8").split("\0")
        self.root = root
        self.files = {path for path in listed if (root / path).is_file()}

    def read(self, path: str) -> str:
        return (self.root / path).read_text(encoding="utf-8")

    def below(self, directory: str) -> list[str]:
        return sorted(path for path in self.files if path.startswith(f"{directory}/"))

    def directory_page(self, directory: str) -> str:
        """Returns Markdown that links to every file below a directory."""
        items = (
            f"- [`{posixpath.relpath(path, directory)}`]"
            f"({quote(posixpath.relpath(path, posixpath.dirname(directory) or '.'))})\n"
            for path in self.below(directory)
        )
        return f"# `{directory}/`\n\n{''.join(items)}"

    def source_page(self, path: str) -> str | None:
        """Returns Markdown that shows a text file, or None for an image or another binary file."""
        try:
            text = self.read(path)
        except UnicodeDecodeError:
            return None
        if path.endswith(".svg"):
            return None
        lexer = find_lexer_class_for_filename(path)
        language = lexer.aliases[0] if lexer else "sh" if re.match(r"#!.*sh\n", text) else "text"
        fence = max(re.findall("`+", text), key=len, default="") + "```"
        return f"# `{path}`\n\n{fence}{language}\n{text.rstrip()}\n{fence}\n"
