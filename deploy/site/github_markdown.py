"""A Python-Markdown extension that parses by GitHub's rules and generates GitHub's anchors.

Python-Markdown predates CommonMark. It silently renders nested lists, lists that follow a
paragraph, and code in lists differently from GitHub. This extension replaces its parser with
markdown-it, and gives MkDocs the same kind of element tree.
"""

import re
from collections.abc import Iterator, Sequence
from xml.etree.ElementTree import Element, TreeBuilder

from markdown import Extension, Markdown
from markdown.blockprocessors import BlockProcessor
from markdown.util import code_escape
from markdown_it import MarkdownIt
from markdown_it.token import Token
from pygments import highlight
from pygments.formatters import HtmlFormatter
from pygments.lexers import TextLexer, get_lexer_by_name
from pygments.util import ClassNotFound

_PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])


def parse(text: str) -> list[Token]:
    return _PARSER.parse(text)


def plain_text(tokens: Sequence[Token] | None) -> str:
    """Returns the text of inline tokens without their markup."""
    return "".join(
        " " if token.type == "softbreak" else token.content
        for token in tokens or []
        if token.type in ("text", "code_inline", "softbreak")
    )


def links(tokens: Sequence[Token]) -> Iterator[tuple[str, str]]:
    """Yields the URL and the text of each link and image."""
    for index, token in enumerate(tokens):
        if token.type == "inline":
            yield from links(token.children or [])
        elif token.type == "image":
            yield str(token.attrs["src"]), token.content
        elif token.type == "link_open":
            end = next(i for i in range(index, len(tokens)) if tokens[i].type == "link_close")
            yield str(token.attrs["href"]), plain_text(tokens[index:end])


def _add_anchors(tokens: Sequence[Token]) -> None:
    used: set[str] = set()
    for index, token in enumerate(tokens):
        if token.type == "heading_open":
            title = plain_text(tokens[index + 1].children)
            anchor = base = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
            repeats = 0
            while anchor in used:
                repeats += 1
                anchor = f"{base}-{repeats}"
            used.add(anchor)
            token.attrs["id"] = anchor


def _highlight(token: Token) -> str:
    try:
        lexer = get_lexer_by_name(token.info.strip().partition(" ")[0])
    except ClassNotFound:
        lexer = TextLexer()
    return highlight(token.content, lexer, HtmlFormatter(wrapcode=True))


class _DocumentProcessor(BlockProcessor):
    """A block processor that consumes the whole document."""

    def test(self, parent: Element, block: str) -> bool:
        return True

    def run(self, parent: Element, blocks: list[str]) -> None:
        tokens = parse("\n\n".join(blocks))
        blocks.clear()
        _add_anchors(tokens)
        tree = TreeBuilder()
        tree.start("div", {})
        self._append(tree, tokens)
        document = tree.end("div")
        parent.text = document.text
        parent.extend(document)

    def _append(self, tree: TreeBuilder, tokens: Sequence[Token]) -> None:
        stash = self.parser.md.htmlStash
        for token in tokens:
            attributes = {name: str(value) for name, value in token.attrs.items()}
            if token.hidden:  # a paragraph in a tight list
                continue
            if token.nesting == 1:
                tree.start(token.tag, attributes)
            elif token.nesting == -1:
                tree.end(token.tag)
            elif token.type == "inline":
                self._append(tree, token.children or [])
            elif token.type == "text":
                tree.data(code_escape(token.content))
            elif token.type == "softbreak":
                tree.data("\n")
            elif token.type in ("fence", "code_block"):
                tree.data(stash.store(_highlight(token)))
            elif token.type in ("html_block", "html_inline"):
                if not re.fullmatch(r"(?s)\s*<!--((?!-->).)*-->\s*", token.content):
                    tree.data(stash.store(token.content))
            elif token.type == "image":
                tree.start("img", attributes | {"alt": plain_text(token.children)})
                tree.end("img")
            else:  # inline code, a line break or a rule
                tree.start(token.tag, attributes)
                tree.data(code_escape(token.content))
                tree.end(token.tag)


class GitHubMarkdown(Extension):
    def extendMarkdown(self, md: Markdown) -> None:
        for name in ("normalize_whitespace", "fenced_code_block", "html_block"):
            md.preprocessors.deregister(name)
        md.treeprocessors.deregister("inline")
        md.parser.blockprocessors.register(_DocumentProcessor(md.parser), "github", 1000)
