"""Hooks that make MkDocs render the manual as GitHub does, and fail on a broken link or anchor.

MkDocs' own parser needs another indentation in lists than CommonMark. It therefore gets only the
headings, for the table of contents, and markdown-it renders the page. Files outside docs/ that a
page links to are copied into the site, under source/. The index of routes gains the details of
each route and object from openapi.json. The pages that libraries.py has written join those of
docs/reference. Pygments highlights the code.
"""
# Pygments comes without type hints.
# mypy: disable-error-code="import"
import html
import logging
import os
import re
import runpy
import warnings
from collections import Counter
from functools import cache
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

from markdown_it import MarkdownIt
from markdown_it.token import Token
from mkdocs.structure.files import File
from pygments import highlight
from pygments.formatters import HtmlFormatter
from pygments.lexers import get_lexer_by_name

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
INDEX = DOCS / "README.md"
ROUTES = "docs/reference/routes.md"
EXAMPLES = [ROOT / f"deploy/examples/{name}/README.md"
            for name in ("app", "authjs", "better-auth", "fastapi")]
OTHER_PAGES = [ROOT / "README.md", ROOT / "CHANGELOG.md", ROOT / "tests/README.md", *EXAMPLES]
SDK_PAGES = {ROOT / "build/reference/typescript.md": "TypeScript SDK",
             ROOT / "build/reference/python.md": "Python SDK"}
ASSETS = [ROOT / "app/console/icon.svg", ROOT / "deploy/docs/site.css"]
COMMANDS = """age age-keygen api apt cat cd certbot chmod cp curl docker echo export helm install jq
    kill kubectl make manage mkdir nft node npm okta pip printf python python3 redis-cli rollcallctl
    runuser sed sudo systemctl""".split()
# An indented block names no language, so its beginning decides. Any other block stays plain.
BEGINNINGS = {
    "sh": rf"({'|'.join(COMMANDS)}) |\w+=|\w+\(\) |for \w+ in |\(set |(deploy|build|/usr)/",
    "console": r"\$ |root@",
    "json": r'\[?{"',
    "yaml": r"\w+:\n",
    "nginx": r"(location|map) .*{\n",
}
NOT_SOURCE = {"node_modules", "dist", "target", "__pycache__"}
PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])
LOG = logging.getLogger("mkdocs.manual")  # In strict mode, a warning fails the build.
link_targets: set[Path] = set()
# A template of Debian 12's theme causes this warning, which MkDocs prints with a traceback.
warnings.filterwarnings("ignore", "invalid escape sequence")


def markdown_of(page: Path) -> str:
    if page != ROOT / ROUTES:
        return page.read_text("utf-8")
    # MkDocs before 1.6 does not let a hook import the files beside it.
    generator = runpy.run_path(str(ROOT / "deploy/docs/generate.py"))
    return str(generator["page_text"](ROUTES, generator["route_details"]()))


@cache
def parse(page: Path) -> tuple[list[Token], dict[str, str]]:
    """Returns the tokens of a page, and its headings as Markdown by GitHub's anchors."""
    tokens = PARSER.parse(markdown_of(page))
    headings = {}
    seen: Counter[str] = Counter()
    for token, inline in zip(tokens, tokens[1:]):
        if token.type == "heading_open":
            text = "".join(child.content for child in inline.children or [])
            slug = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
            anchor = f"{slug}-{seen[slug]}" if seen[slug] else slug
            seen[slug] += 1
            token.attrs["id"] = anchor
            headings[anchor] = f"{'#' * int(token.tag[1])} {inline.content}"
    return tokens, headings


def site_path(path: Path) -> Path:
    if path.is_relative_to(DOCS) and path.is_file():
        name = path.relative_to(DOCS)
    elif path in SDK_PAGES:
        name = path.relative_to(ROOT / "build")
    elif path in OTHER_PAGES:
        name = "source" / path.relative_to(ROOT)
    else:
        return Path(f"source/{path.relative_to(ROOT)}.html")
    if name.name == "README.md":
        return name.with_name("index.html")
    return name.with_suffix(".html") if name.suffix == ".md" else name


def relative_url(origin: Path, target: Path) -> str:
    return os.path.relpath(site_path(target), site_path(origin).parent)


def resolve(page: Path, link: str) -> str:
    """Checks a link, and returns its URL in the site."""
    url = urlsplit(link)
    if url.scheme:
        return link
    target = (page.parent / unquote(url.path)).resolve() if url.path else page
    if not target.exists() or not target.is_relative_to(ROOT):
        LOG.warning("%s: the link %s leads to no file", page.relative_to(ROOT), link)
        return link
    if url.fragment and (target.suffix != ".md" or unquote(url.fragment) not in parse(target)[1]):
        LOG.warning("%s: the link %s leads to no heading", page.relative_to(ROOT), link)
    link_targets.add(target)
    return relative_url(page, target) + (f"#{url.fragment}" if url.fragment else "")


def copy_source(path: Path, site: Path) -> None:
    """Writes a file, or a folder with its files, as plain pages that the search leaves out."""
    copy = site / site_path(path)
    if copy.exists():
        return
    if path.is_dir():
        body = ""
        for child in sorted(path.iterdir()):
            if child.name not in NOT_SOURCE:
                copy_source(child, site)
                body += f'<a href="{relative_url(path, child)}">{html.escape(child.name)}</a>\n'
    else:
        body = html.escape(path.read_text("utf-8", "replace"))
    title = html.escape(str(path.relative_to(ROOT)))
    copy.parent.mkdir(parents=True, exist_ok=True)
    copy.write_text(f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title>'
                    f"<h1>{title}</h1><pre>{body}</pre></html>\n", "utf-8")


def language_of(block: Token) -> str:
    if block.type == "fence":
        return str(block.info or "text")
    for language, beginning in BEGINNINGS.items():
        if re.match(beginning, block.content):
            return language
    return "text"


def highlighted(block: Token) -> Token:
    """Returns a block of code as HTML. It takes the focus, so that a keyboard can scroll it."""
    language = language_of(block)
    lexer = get_lexer_by_name(language, startinline=True)  # An excerpt of PHP has no `<?php`.
    spans = highlight(block.content, lexer, HtmlFormatter(nowrap=True))
    # The theme's script would remove the tabindex of a <code>, so the <pre> scrolls instead.
    code = f'<pre tabindex="0"><code class="language-{language}">{spans}</code></pre>'
    return Token("html_block", "", 0, content=f'<div class="highlight">{code}</div>\n')


def on_config(config: Any) -> None:
    """Each table of the index is a section of the navigation, with a page for each row."""
    parse.cache_clear()
    config["nav"] = [{"Overview": INDEX.name}]
    unlisted = set(DOCS.rglob("*.md")) - {INDEX}
    for section in INDEX.read_text("utf-8").split("\n## ")[1:]:
        rows = re.findall(r"^\| \[(.+?)\]\((.+?)\)", section, re.M)
        pages = [{title: link.replace("../", "source/")} for title, link in rows]
        if section.startswith("SDK references\n"):  # The index cannot link to uncommitted pages.
            pages += [{title: f"reference/{page.name}"} for page, title in SDK_PAGES.items()]
        if pages:
            config["nav"].append({section.splitlines()[0]: pages})
        unlisted -= {DOCS / link for _, link in rows}
    for page in sorted(unlisted):
        LOG.warning("%s has no row in docs/README.md", page.relative_to(ROOT))


def on_files(files: Any, config: Any) -> None:
    names = {page: f"source/{page.relative_to(ROOT)}" for page in OTHER_PAGES}
    names |= {page: f"reference/{page.name}" for page in SDK_PAGES}
    names |= {asset: f"assets/{asset.name}" for asset in ASSETS}
    for path, name in names.items():
        file = File(name, str(DOCS), config["site_dir"], False)
        file.abs_src_path = str(path)
        files.append(file)


def on_page_markdown(_markdown: str, page: Any, **_: Any) -> str:
    headings = parse(Path(page.file.abs_src_path).resolve())[1]
    if page.is_homepage:  # Its sections would repeat the navigation beside them.
        headings = dict(list(headings.items())[:1])
    return "\n\n".join(f"{heading} {{#{anchor}}}" for anchor, heading in headings.items())


def on_page_content(_html: str, page: Any, **_: Any) -> str:
    path = Path(page.file.abs_src_path).resolve()
    tokens = parse(path)[0]
    for token in tokens:
        if token.type == "table_open":
            token.attrs["tabindex"] = "0"  # A wide table scrolls on a phone.
        for child in token.children or []:
            for name in child.attrs.keys() & {"href", "src"}:
                child.attrs[name] = resolve(path, str(child.attrs[name]))
    tokens = [highlighted(token) if token.tag == "code" else token for token in tokens]
    content = str(PARSER.renderer.render(tokens, PARSER.options, {}))
    return content.replace("<th></th>", "<td></td>")  # An empty corner is no heading.


def on_post_page(output: str, **_: Any) -> str:
    """The theme gives its search dialog no name for screen readers."""
    return output.replace('role="dialog"', 'role="dialog" aria-label="Search"')


def on_post_build(config: Any) -> None:
    for path in link_targets:
        copy_source(path, Path(config["site_dir"]))
