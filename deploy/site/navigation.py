"""Derives the site's navigation from the manual's table of contents, docs/README.md.

- Each `##` heading is a section, and each `###` heading is a group in that section.
- The first link of a list item or table row is an entry, labeled with the link's text. A nested
  item goes below its parent. Links with an anchor, and repeated links, are not entries.
- An index page is DIRECTORY/README.md, or NAME.md beside a directory NAME. Its entry also gets the
  pages of that directory that it links to, unless the table of contents lists them itself.
"""

from dataclasses import dataclass, field

from github_markdown import links, parse, plain_text
from repository import Repository, resolve

HOME = "README.md"
CONTENTS = "docs/README.md"

# An element of MkDocs's `nav` setting. A page without a label is shown with its title.
type NavItem = str | dict[str, str | list[NavItem]]


@dataclass
class Entry:
    label: str | None
    page: str | None = None
    children: list[Entry] = field(default_factory=list)

    def descendants(self) -> list[Entry]:
        return [entry for child in self.children for entry in (child, *child.descendants())]

    def pages(self) -> list[str]:
        return [entry.page for entry in self.descendants() if entry.page]

    def nav(self) -> list[NavItem]:
        """Returns the children in MkDocs's format, without sections that have no pages."""
        items: list[NavItem] = []
        for child in self.children:
            if below := child.nav():
                own: list[NavItem] = [child.page] if child.page else []
                items.append({child.label or "": own + below})
            elif child.page:
                items.append({child.label: child.page} if child.label else child.page)
        return items


def read_navigation(repository: Repository) -> Entry:
    root = _read_contents(repository)
    for entry in root.descendants():
        if entry.page and entry.page not in (HOME, CONTENTS):
            listed = root.pages()
            indexed = _indexed_pages(repository, entry.page)
            entry.children += [Entry(None, page) for page in indexed if page not in listed]
    return root


def _read_contents(repository: Repository) -> Entry:
    root = Entry(None, children=[Entry("Home", HOME), Entry("Contents", CONTENTS)])
    section: Entry | None = None
    # The current section or group, and then the parent for each open list item or table row.
    parents: list[Entry] = []
    awaits_link = False
    tokens = parse(repository.read(CONTENTS))
    for index, token in enumerate(tokens):
        if token.type == "heading_open" and token.tag in ("h2", "h3"):
            heading = Entry(plain_text(tokens[index + 1].children))
            (section if section and token.tag == "h3" else root).children.append(heading)
            section = heading if token.tag == "h2" else section
            parents = [heading]
        elif not parents:
            continue
        elif token.type in ("list_item_open", "tr_open"):
            parents.append(parents[-1])
            awaits_link = True
        elif token.type in ("list_item_close", "tr_close"):
            parents.pop()
            awaits_link = False
        elif awaits_link and (link := next(links([token]), None)):
            awaits_link = False
            url, label = link
            page = resolve(CONTENTS, url)
            if "#" not in url and _is_page(repository, page) and page not in root.pages():
                entry = Entry(label, page)
                parents[-1].children.append(entry)
                parents[-1] = entry
    return root


def _indexed_pages(repository: Repository, index: str) -> list[str]:
    """Returns the pages of an index page's directory, with those in its lists and tables first."""
    directory = index.removesuffix("/README.md").removesuffix(".md")
    tokens = parse(repository.read(index))
    in_lists = [token for token in tokens if token.level > 1]
    targets = dict.fromkeys(resolve(index, url) for url, _ in links(in_lists + tokens))
    return [
        page
        for page in targets
        if page and page.startswith(f"{directory}/") and _is_page(repository, page)
    ]


def _is_page(repository: Repository, path: str | None) -> bool:
    return path is not None and path.endswith(".md") and path in repository.files
