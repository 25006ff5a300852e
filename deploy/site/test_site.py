"""Runs deploy/site/build on small repositories."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from itertools import pairwise
from pathlib import Path

HERE = Path(__file__).resolve().parent

CONTENTS = """\
# The manual

## Guide

- [Keys](keys.md), which are not [decisions](internals/decisions/001.md)
  - [Tuples](tuples.md)

## Internals

| page |
| --- |
| [Decisions](internals/decisions/README.md) |
"""

KEYS = """\
# Keys
<!-- run: hidden -->
A list without a blank line:
- outer
  - inner `a &lt; <b>`

## `kv get` & R1: reads
## Limits
## Limits

[a](#kv-get--r1-reads) [b](#limits-1) [c](../examples) [d](../.ci/run) [e](https://example.com)
"""

REPOSITORY = {
    ".gitignore": "*.key\n",
    ".ci/run": "#!/bin/sh\necho gate\n",
    "README.md": "# Home\n",
    "docs/README.md": CONTENTS,
    "docs/keys.md": KEYS,
    "docs/tuples.md": "# Tuples\n",
    "docs/internals/decisions/README.md": "# Decisions\n\n1. [First](001.md)\n",
    "docs/internals/decisions/001.md": "# The first decision\n",
    "examples/java/Hello.java": "/* ``` */ class Hello {}\n",
    "examples/node.key": "ignored\n",
}


class SiteTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.site = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(HERE, self.root / "deploy/site")
        subprocess.run(["git", "init", "--quiet", self.root], check=True)

    def build(self, changes: dict[str, str]) -> subprocess.CompletedProcess[str]:
        for path, text in (REPOSITORY | changes).items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text)
        command = [str(self.root / "deploy/site/build"), "--no-javadoc", str(self.site)]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def assert_fails(self, changes: dict[str, str], *messages: str) -> None:
        result = self.build(changes)
        self.assertNotEqual(0, result.returncode)
        for message in messages:
            self.assertIn(message, result.stderr)

    def read(self, path: str) -> str:
        return (self.site / path).read_text(encoding="utf-8")

    def test_builds_pages_as_github_shows_them(self) -> None:
        result = self.build({})
        self.assertEqual(0, result.returncode, result.stderr)

        keys = self.read("docs/keys.html")
        self.assertRegex(keys, r"<li>outer\s*<ul>\s*<li>inner <code>a &amp;lt; &lt;b&gt;</code>")
        self.assertNotIn("run: hidden", keys)
        self.assertIn('href="../_ci/run.source.html"', keys)

        examples = self.read("examples.source.html")
        self.assertIn('href="examples/java/Hello.java.source.html"', examples)
        self.assertNotIn("node.key", examples)
        self.assertIn("/* ``` */", self.read("examples/java/Hello.java.source.html"))

        order = ["index", "docs/index", "docs/keys", "docs/tuples"]
        order += ["docs/internals/decisions/index", "docs/internals/decisions/001"]
        for page, following in pairwise(order):
            link = os.path.relpath(f"{following}.html", Path(page).parent)
            self.assertIn(f'<link rel="next" href="{link}">', self.read(f"{page}.html"))

        entries = json.loads(self.read("search/search_index.json"))["docs"]
        boosts = {entry["location"].partition(".")[0]: entry["boost"] for entry in entries}
        self.assertCountEqual(order, boosts)
        self.assertLess(boosts["docs/internals/decisions/001"], boosts["docs/keys"])

    def test_rejects_broken_links(self) -> None:
        self.assert_fails(
            {"docs/tuples.md": "[a](gone.md) [b](../gone) [c](../examples/node.key) [d](/keys.md)"},
            "'gone.md'",
            "'../gone'",
            "'../examples/node.key'",
            "'/keys.md'",
        )

    def test_rejects_a_broken_anchor(self) -> None:
        self.assert_fails({"README.md": "[a](docs/keys.md#gone)"}, "anchor '#gone'")

    def test_rejects_an_unlisted_page(self) -> None:
        self.assert_fails({"docs/extra.md": "# Extra"}, "docs/extra.md is not in the navigation")

    def test_rejects_resources_that_are_not_in_the_site(self) -> None:
        self.assert_fails(
            {
                "README.md": '![a](https://example.com/a.png) <img src="gone.png">',
                "docs/b.svg": "<svg><style>@import 'https://example.com/b.css';</style></svg>",
                "deploy/site/static/c.css": "p { background: url(//example.com/c.png) }",
            },
            "index.html loads https://example.com/a.png from another host",
            "index.html loads gone.png, which is not in the site",
            "docs/b.svg loads https://example.com/b.css from another host",
            "c.css loads //example.com/c.png from another host",
        )

    def test_keeps_a_directory_that_has_other_files(self) -> None:
        (self.site / "notes.txt").write_text("mine")
        self.assert_fails({}, "has files that the build would delete")
        self.assertEqual("mine", self.read("notes.txt"))
