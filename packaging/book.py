#!/usr/bin/env python3
"""Renders the manual into target/book, and checks its links. Needs mdBook 0.5.

The chapters are the pages that docs/README.md links to, in its order.
"""

import argparse
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parent.parent
INDEX = ROOT / "docs/README.md"

SETTINGS = """
[book]
title = "Systole"

[build]
create-missing = false
# they rename README.md, but not the links to it
use-default-preprocessors = false

[output.html]
# it would turn --option into a dash
smart-punctuation = false
no-section-label = true
input-404 = ""
print.enable = false
fold.enable = true
search.use-boolean-and = true
# its rules would crowd out the pages for administrators
search.chapter.spec.enable = false
additional-css = ["tables.css"]
"""

STYLE = """
:root { --content-max-width: 950px; }
table { margin-left: 0; }
table td, table thead th { padding: 3px 10px; text-align: left; vertical-align: top; }
"""


def linked_files(page: Path, text: str) -> list[Path]:
    """The existing files that this text of a page links to."""
    targets = re.findall(r"\]\(([^\s:#)]+)[#)]", text)
    files = [(page.parent / target).resolve() for target in targets]
    return [file for file in files if file.is_file()]


def reachable_files() -> list[Path]:
    files = [ROOT / "README.md", INDEX]
    for file in files:
        if file.suffix == ".md":
            linked = linked_files(file, file.read_text("utf-8"))
            files.extend(it for it in linked if it not in files)
    return files


def contents(files: list[Path]) -> Iterator[str]:
    """The lines of SUMMARY.md. A folder's README has the folder's pages below it."""
    unlisted = [file for file in files if file.suffix == ".md"]

    def entries(pages: list[Path], indent: str = "") -> Iterator[str]:
        for page in pages:
            if page not in unlisted:
                continue
            unlisted.remove(page)
            text = page.read_text("utf-8")
            heading = re.search(r"^# (.+)", text, re.MULTILINE)
            title = heading[1] if heading else page.stem
            yield f"{indent}- [{title}]({page.relative_to(ROOT)})"
            if page.name == "README.md" and page.parent not in (ROOT, INDEX.parent):
                own = [it for it in linked_files(page, text) if it.parent == page.parent]
                yield from entries(own, indent + "  ")

    # mdBook also copies the first page to index.html, so it must be one of the root
    yield from entries([ROOT / "README.md", INDEX])
    for line in INDEX.read_text("utf-8").splitlines():
        if line.startswith("## "):
            yield f"\n{line[1:]}\n"
        yield from entries(linked_files(INDEX, line))
    yield from entries(unlisted.copy())


class Page(HTMLParser):
    """The anchors and links of a rendered page."""

    def __init__(self, file: Path) -> None:
        super().__init__()
        self.anchors = {""}
        self.links: list[str] = []
        self.feed(file.read_text("utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value and name == "id":
                self.anchors.add(value)
            elif value and name in ("href", "src"):
                self.links.append(value)


def broken_links(book: Path) -> Iterator[str]:
    """Links to other sites are not followed."""
    pages = {file: Page(file) for file in sorted(book.rglob("*.html"))}
    for file, page in pages.items():
        for link in page.links:
            url = urlsplit(link)
            if url.scheme:
                continue
            target = (file.parent / unquote(url.path)).resolve() if url.path else file
            if target in pages:
                exists = unquote(url.fragment) in pages[target].anchors
            else:
                exists = target.is_file() and target.is_relative_to(book)
            if not exists:
                yield f"{file.relative_to(book)}: broken link {link}"


def render(book: Path) -> None:
    files = reachable_files()
    with tempfile.TemporaryDirectory() as work:
        for file in files:
            copy = Path(work, "src", file.relative_to(ROOT))
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, copy)
        Path(work, "src/SUMMARY.md").write_text("\n".join(contents(files)), "utf-8")
        Path(work, "book.toml").write_text(SETTINGS, "utf-8")
        Path(work, "tables.css").write_text(STYLE, "utf-8")
        if subprocess.call(["mdbook", "build", "--dest-dir", book, work]) != 0:
            sys.exit("mdbook failed")


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    if not shutil.which("mdbook"):
        sys.exit("mdbook is missing: run 'cargo install --locked mdbook'")
    book = (ROOT / "target/book").resolve()
    render(book)
    if broken := list(broken_links(book)):
        sys.exit("\n".join(broken))
    print(f"no broken link: {book / 'index.html'}")


if __name__ == "__main__":
    main()
