"""MkDocs hooks that make a site of the repository's Markdown pages.

The site has the repository's layout, so relative links need no rewriting. It contains docs/,
README.md, and every file or directory that these link to, directly or through other pages.
Every warning fails the build.
"""

import logging
import os
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page

from github_markdown import GitHubMarkdown, links, parse
from navigation import CONTENTS, Entry, read_navigation
from repository import Repository, resolve
from resources import resource_problems

ROOT = Path(__file__).resolve().parents[2]
JAVADOC_PAGE = "docs/reference/javadoc.md"

# Factors for a page's search score. The first matching prefix applies, and the default is 1.
SEARCH_BOOSTS = {
    "docs/internals/decisions/": 0.02,
    "docs/internals/": 0.05,
    "CHANGELOG.md": 0.02,
    "CONTRIBUTING.md": 0.1,
    "docs/verification/": 0.2,
    "examples/": 0.3,
    "docs/reference/kv/": 0.5,
    "docs/how-to/": 1.5,
}

log = logging.getLogger("mkdocs.hooks")


class GeneratedPage(File):
    """A page that stands for a source file or a directory, and keeps its path."""

    def __init__(self, path: str, markdown: str, config: MkDocsConfig) -> None:
        super().__init__(
            path,
            src_dir=None,
            dest_dir=config.site_dir,
            use_directory_urls=False,
            # Web servers and GitHub Pages hide paths that start with a dot, such as .ci.
            dest_uri=re.sub(r"(^|/)\.", r"\1_", path) + ".source.html",
            inclusion=InclusionLevel.NOT_IN_NAV,
        )
        self.content_string = markdown

    def is_documentation_page(self) -> bool:
        return True


def on_config(config: MkDocsConfig) -> None:
    config.markdown_extensions.append(GitHubMarkdown())  # type: ignore[arg-type]
    # This page has absolute links, which would need the site's URL.
    config.theme.static_templates.discard("404.html")


def on_files(files: Files, config: MkDocsConfig) -> None:
    repository = Repository(ROOT)
    navigation = read_navigation(repository)
    listed = navigation.pages()
    manual = repository.below("docs")
    for path in manual:
        if path.endswith(".md") and path not in listed:
            log.warning(f"{path} is not in the navigation; list it in {CONTENTS} or an index page")

    pending = listed + manual
    while pending:
        path = pending.pop()
        if path not in files.src_uris and (file := _site_file(repository, path, config)):
            files.append(file)
            if file.is_documentation_page():
                urls = (url for url, _ in links(parse(file.content_string)))
                pending += filter(None, (resolve(path, url) for url in urls))

    if javadoc := os.environ.get("SITE_JAVADOC"):
        _add_javadoc(Path(javadoc), files, navigation, config)
    config.nav = navigation.nav()


def _site_file(repository: Repository, path: str, config: MkDocsConfig) -> File | None:
    """Returns None if there is no such path. MkDocs then reports the broken link."""
    if path not in repository.files:
        if not repository.below(path):
            return None
        return GeneratedPage(path, repository.directory_page(path), config)
    if not path.endswith(".md") and (markdown := repository.source_page(path)):
        return GeneratedPage(path, markdown, config)
    return _copied_file(path, ROOT / path, config)


def _copied_file(path: str, source: Path, config: MkDocsConfig) -> File:
    file = File(path, str(ROOT), config.site_dir, False, inclusion=InclusionLevel.NOT_IN_NAV)
    file.abs_src_path = str(source)
    return file


def _add_javadoc(javadoc: Path, files: Files, navigation: Entry, config: MkDocsConfig) -> None:
    for source in javadoc.rglob("*"):
        if source.is_file():
            file = _copied_file(f"javadoc/{source.relative_to(javadoc).as_posix()}", source, config)
            if not file.is_documentation_page():
                files.append(file)
    for entry in navigation.descendants():
        if entry.page == JAVADOC_PAGE:
            entry.children.append(Entry("All packages", "javadoc/index.html"))


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    path = page.file.src_uri
    if isinstance(page.file, GeneratedPage):
        page.meta.update(search={"exclude": True}, hide=["toc"])
    else:
        boosts = (boost for prefix, boost in SEARCH_BOOSTS.items() if path.startswith(prefix))
        page.meta["search"] = {"boost": next(boosts, 1)}
    return _link_to_javadoc(markdown, files) if path == JAVADOC_PAGE else markdown


def _link_to_javadoc(markdown: str, files: Files) -> str:
    """Links package names. The page cannot, because such links would be broken on GitHub."""

    def link(name: re.Match[str]) -> str:
        target = f"javadoc/{name[1].replace('.', '/')}/package-summary.html"
        return f"[{name[0]}](../../{target})" if target in files.src_uris else name[0]

    return re.sub(r"`(io\.capstan[\w.]*)`", link, markdown)


def on_post_build(config: MkDocsConfig) -> None:
    for problem in resource_problems(Path(config.site_dir)):
        log.warning(problem)
