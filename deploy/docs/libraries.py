"""Writes the reference of both libraries from their doc comments, with TypeDoc and Griffe.

The pages go to build/reference, and render.py takes them into the site.
"""
import ast
import re
import shutil
import subprocess
import textwrap
from collections import Counter
from collections.abc import Iterator
from itertools import takewhile
from typing import Any

import griffe

from generate import ROOT

SECTION = re.compile(r"^(Args|Attributes|Raises|Returns):\n((?:    .*\n?)+)", re.M)
LINE_LENGTH = 88
BUILD = ROOT / "build/reference"
INTRODUCTION = """# The {language} SDK

This page lists the calls, options and types of the package `{package}`.
Begin with [`Members`](#members), or with [`Rollcall`](#rollcall) if the library also checks your
sign-ins. [Members](../../docs/reference/members.md) and
[Accounts](../../docs/reference/accounts.md) explain the rules."""


def run_typedoc() -> str:
    """Runs TypeDoc on the declarations, because the source would add private fields' types."""
    here = ROOT / "deploy/docs"
    subprocess.run(["node_modules/.bin/tsc", "--project", ROOT / "app/clients/typescript",
                    "--typeRoots", "node_modules/@types", "--emitDeclarationOnly", "--noCheck",
                    "--stripInternal", "--outDir", BUILD / "types"], cwd=here, check=True)
    for path in BUILD.rglob("*.d.ts"):
        # Move each error's type into the text, because TypeDoc drops it.
        text = re.sub(r"@throws {(\w+)}", r"@throws `\1`:", path.read_text("utf-8"))
        path.write_text(text, "utf-8")
    subprocess.run(["node_modules/.bin/typedoc"], cwd=here, check=True)
    return (BUILD / "page/README.md").read_text("utf-8")


def tidy_entry(text: str) -> str:
    """Keeps only names as headings, so that the site's navigation is a list of calls."""
    owner = text.split()[1]
    text = re.sub(r"^#+ Type Parameters\n\n\| Type Parameter \|\n(\|.*\n)+\n", "", text, flags=re.M)
    text = re.sub(r"^(\*\*\*|#### (Constructors|Methods|Properties))\n\n", "", text, flags=re.M)
    text = re.sub(r"^#+ Throws\n\n", "Throws ", text, flags=re.M)
    text = re.sub(r"^#+ Returns\n\n", "Returns ", text, flags=re.M)
    text = re.sub(r"^#{4,} ([A-Z].*)|^#{6} (.*)", r"**\1\2**", text, flags=re.M)
    return re.sub(r"^##### ", f"#### {owner}.", text, flags=re.M)


def relink(text: str) -> str:
    """Points each type's link at its heading, because `tidy_entry` has changed the anchors."""
    seen: Counter[str] = Counter()
    links = {}
    for name in re.findall(r"^#+ (.*)", text, re.M):
        slug = re.sub(r"\W", "", name.lower())
        links[name] = f"[`{name}`](#{slug}-{seen[slug]})" if seen[slug] else f"[`{name}`](#{slug})"
        seen[slug] += 1
    return re.sub(r"\[`?(\w+)`?\]\(#[\w-]+\)", lambda old: links.get(old[1], f"`{old[1]}`"), text)


def typescript() -> Iterator[str]:
    yield INTRODUCTION.format(language="TypeScript", package="rollcall-client")
    yield ("Import [`FakeServer`](#fakeserver) and its types from `rollcall-client/testing`. "
           "The page also describes the types that signatures mention but the package does not "
           "export, such as `ApiOptions`.")
    text = re.sub(r'<a id="[^"]*"></a> ?| +$', "", run_typedoc(), flags=re.M)
    yield relink("".join(map(tidy_entry, re.split(r"^(?=### )", text, flags=re.M))))


def section(match: re.Match[str]) -> str:
    """Converts a section of a Google-style docstring to Markdown."""
    title, body = match[1], textwrap.dedent(match[2])
    if title != "Returns":
        body = re.sub(r"^(\S[^:\n]*):", r"- `\1`:", body, flags=re.M)
    return f"**{title.replace('Args', 'Parameters')}**\n\n{body}"


def description(item: Any) -> str:
    """Returns the item's docstring, or else the `#:` comment above it, which Griffe ignores."""
    if item.docstring:
        return SECTION.sub(section, item.docstring.value)
    above = item.filepath.read_text("utf-8").splitlines()[:item.lineno - 1]
    comment = takewhile(lambda line: line.startswith("#:"), map(str.strip, reversed(above)))
    return " ".join(reversed([line[3:] for line in comment]))


def code(text: str) -> str:
    return f"```python\n{text}\n```"


def definition(item: Any) -> Any:
    """Returns the item's syntax tree, because Griffe's own expressions differ by version."""
    return ast.parse(textwrap.dedent(item.source)).body[0]


def signature(function: Any, name: str) -> str:
    node = definition(function)
    node.args.args = [one for one in node.args.args if one.arg not in ("self", "cls")]
    node.args.posonlyargs = [one for one in node.args.posonlyargs if one.arg != "self"]
    parameters = ast.unparse(node.args).replace("=", " = ")
    result = "" if node.name == "__init__" else f" -> {ast.unparse(node.returns)}"
    if len(name + parameters + result) > LINE_LENGTH:
        parameters = "\n    " + re.sub(r", (?=\w+:|[*/])", ",\n    ", parameters) + ",\n"
    return code(f"{name}({parameters}){result}")


def attribute(item: Any) -> str:
    if wrapped := re.fullmatch(r"_with(?:out)?_db\((\w+)\.(\w+)\)", str(item.value)):
        owner, call = wrapped.groups()
        return f"- `await {item.name}(…)`: see [`{owner}.{call}`](#{owner.lower()}{call})."
    annotation = f": {item.annotation}" if item.annotation else ""
    text = " ".join(description(item).split())
    return f"- `{item.name}{annotation}`" + (f": {text}" if text else "")


def python_class(item: Any) -> Iterator[str]:
    # Describe the bases from the same module first, because they have no entry of their own.
    for base in map(item.parent.members.get, map(str, item.bases)):
        if base is not None and not base.is_alias:
            yield from python_class(base)
    yield description(item)
    constructor = item.members.get("__init__")
    if constructor and constructor.lineno:
        yield signature(constructor, item.name)
        yield description(constructor)
    public = [one for name, one in item.members.items() if not name.startswith("_")]
    fields = [one for one in public if one.is_attribute]
    yield "\n".join(attribute(one) for one in fields if f"- `{one.name}`:" not in description(item))
    for method in (one for one in public if one.is_function):
        yield f"#### {item.name}.{method.name}"
        yield signature(method, method.name)
        yield description(method)


def python() -> Iterator[str]:
    yield INTRODUCTION.format(language="Python", package="rollcall_client")
    yield "The [guide for Django](../../docs/guides/django.md) covers `rollcall_client.django`."
    package = griffe.load("rollcall_client", search_paths=[ROOT / "app/clients/python"])
    for module in (package, package["testing"]):
        yield f"## `{module.path}`"
        for name in sorted(map(str, module.exports or [])):
            item = module[name]
            while item.is_alias:
                item = item.target
            yield f"### {name}"
            if item.is_function:
                yield signature(item, name)
            elif item.is_attribute and not name.isupper():
                yield code(ast.unparse(definition(item)))
            elif item.is_class and item.bases:
                yield code(f"class {name}({', '.join(map(str, item.bases))})")
            yield from python_class(item) if item.is_class else [description(item)]


def main() -> None:
    shutil.rmtree(BUILD, ignore_errors=True)
    BUILD.mkdir(parents=True)
    for name, blocks in [("python", python()), ("typescript", typescript())]:
        text = "\n".join(f"{block.strip()}\n" for block in blocks if block.strip())
        (BUILD / f"{name}.md").write_text(text, "utf-8")


if __name__ == "__main__":
    main()
