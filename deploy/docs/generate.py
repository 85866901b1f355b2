#!/usr/bin/env python3
"""Writes the reference of routes, settings, commands and alerts, below the mark in each page.

The page of routes gets only an index. render.py puts `route_details` in its place in the site.
"""
import argparse
import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
MARK = "<!-- `make reference` writes the rest of this page. Edit its source instead. -->\n"
COMMANDS = ["rollcall-node", "rollcall-app", "rollcall-sender",
            "rollcall-connector ldap", "rollcall-connector google"]
# An option of --help: name with value, meaning, variable, range and default.
OPTION = re.compile(r"^  (--\S+(?: \S+)?) *(.*)\n"
                    r'(?: +\((\w+), (?:a number from (.+), )?default "(.*)"\)\n)?', re.M)
# A template of Prometheus: the variable, the function that formats it, and a unit behind it.
TEMPLATE = re.compile(r"{{.*?\$(?:labels\.)?(\w+)(?: \| (\w+))?.*?}}(\w*)")
QUANTITIES = {"": "number", "humanize": "number", "humanize1024B": "size",
              "humanizeDuration": "duration", "humanizePercentage": "percentage"}
COMMON_PARAMETERS = ["consistency", "min_index", "If-Match", "If-None-Match", "Idempotency-Key"]
COMMON_ERRORS = ["400", "429", "503", "504"]
IN_DIRECTORY = "/directories/{directory}"
Json = dict[str, Any]


def read(path: str) -> str:
    return (ROOT / path).read_text("utf-8")


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def table(head: str, rows: Iterable[Sequence[str]]) -> str:
    """Leaves out the columns that are empty, and a table without rows."""
    columns = [(name, "---", *cells) for name, *cells in zip(head.split(), *rows) if any(cells)]
    return "\n".join("| " + " | ".join(" ".join(c.split()).replace("|", r"\|") for c in row) + " |"
                     for row in zip(*columns))


def sections(text: str) -> Iterator[tuple[str, str]]:
    """Yields the title and the text of each section that begins with `# --- title ---`."""
    parts = re.split(r"^ *# --- (.+?) -+\n", text, flags=re.M)
    for title, body in zip(parts[1::2], parts[2::2]):
        yield title[0].upper() + title[1:], body


def type_of(schema: Json) -> str:
    if "$ref" in schema:
        name = schema["$ref"].split("/")[-1]
        return f"[{name}](#the-{name.lower()}-object)"
    if "oneOf" in schema:
        return " or ".join(map(type_of, schema["oneOf"]))
    if "enum" in schema or "const" in schema:
        return ", ".join(code(json.dumps(v)) for v in schema.get("enum") or [schema["const"]])
    kinds = schema.get("type", "any")
    text = kinds if isinstance(kinds, str) else " or ".join(kinds)
    if "items" in schema:
        text = text.replace("array", f"array of {type_of(schema['items'])}")
    if schema.get("maximum", 2**53) < 2**53 - 1:
        text += f", {schema.get('minimum', 'up')} to {schema['maximum']}"
    return text + (f", default `{json.dumps(schema['default'])}`" if "default" in schema else "")


def fields(schema: Json, prefix: str = "") -> Iterator[list[str]]:
    for name, field in schema.get("properties", {}).items():
        required = "yes" if name in schema.get("required", []) else ""
        yield [code(prefix + name), type_of(field), required, field.get("description", "")]
        yield from fields(field, f"{prefix}{name}.")
        yield from fields(field.get("items", {}), f"{prefix}{name}[].")


def body_of(message: Json) -> str:
    types = (type_of(media.get("schema", {})) for media in message.get("content", {}).values())
    return " or ".join(dict.fromkeys(types))


def parameter_table(parameters: Iterable[Json]) -> str:
    return table("parameter in type meaning",
                 ([code(p["name"]), p["in"], type_of(p["schema"]), p.get("description", "")]
                  for p in parameters))


def route_link(title: str) -> str:
    anchor = re.sub(r"[^\w -]", "", title).replace(" ", "-").lower()
    return f"[`{title}`](#{anchor})"


def by_first_route(parameters: Iterable[Json], title: str,
                   first_routes: dict[str, str]) -> dict[str, list[Json]]:
    """Groups parameters by the route that describes them. New ones are recorded under `title`."""
    groups: dict[str, list[Json]] = {}
    for parameter in parameters:
        first = first_routes.setdefault(parameter_table([parameter]), title)
        groups.setdefault(first, []).append(parameter)
    return groups


def has_twin(api: Json, path: str, method: str) -> bool:
    """Returns true if the same route exists below a directory, with nothing of its own to say."""
    operation = api["paths"].get(path, {}).get(method)
    twin = api["paths"].get(IN_DIRECTORY + path, {}).get(method)
    if not operation or not twin or not twin["summary"].startswith("Like "):
        return False
    if "description" in twin and twin["description"] != operation.get("description"):
        return False
    return all(twin.get(key) == operation.get(key)
               for key in ("security", "parameters", "requestBody"))


def tagged_routes(api: Json, tag: str) -> Iterator[tuple[str, str]]:
    """Yields paths and methods. A route and its twin appear once, with the short path."""
    for path, item in api["paths"].items():
        at_root = path.removeprefix(IN_DIRECTORY)
        for method in ("get", "post", "put", "patch", "delete"):
            is_twin = at_root != path and has_twin(api, at_root, method)
            if method in item and tag in item[method]["tags"] and not is_twin:
                yield path, method


def roles_of(operation: Json) -> str:
    return " or ".join(code(s["bearer"][0]) for s in operation["security"] if s) or "none"


def route_table(api: Json, tag: str, label: Callable[[str], str]) -> str:
    rows = []
    for path, method in tagged_routes(api, tag):
        operation = api["paths"][path][method]
        prefix = "…" if has_twin(api, path, method) else ""
        title = f"{method.upper()} {prefix}{path}"
        rows.append([label(title), operation["summary"], roles_of(operation)])
    return table("route purpose role", rows)


def route(api: Json, path: str, method: str, first_routes: dict[str, str]) -> Iterator[str]:
    def follow(item: Json) -> Any:
        kind, _, name = item.get("$ref", "").removeprefix("#/components/").partition("/")
        return api["components"][kind][name] if name else item

    operation = api["paths"][path][method]
    title = f"{method.upper()} {path}"
    yield f"### `{title}`"
    yield f"{operation['summary']}. {operation.get('description', '')}"
    answers = {status: body_of(follow(answer)) if status < "300" else ""
               for status, answer in operation["responses"].items()
               if status not in ["default", *COMMON_ERRORS]}
    parameters = [follow(parameter) for owner in (api["paths"][path], operation)
                  for parameter in owner.get("parameters", [])]
    common = [code(p["name"]) for p in parameters if p["name"] in COMMON_PARAMETERS]
    others = [p for p in parameters if p["name"] not in COMMON_PARAMETERS]
    groups = by_first_route(others, title, first_routes)
    described_here = groups.pop(title, [])
    references = {
        f"Parameters as in {route_link(first)}": ", ".join(code(p["name"]) for p in group)
        for first, group in groups.items()
    }
    facts = {
        "Also at": code(IN_DIRECTORY + path) if has_twin(api, path, method) else "",
        "Role": roles_of(operation),
        "[Common parameters](#common-parameters)": ", ".join(common),
        **references,
        "Body": body_of(operation.get("requestBody", {})),
        "Answers": ", ".join(f"{s} ({body})" if body else s for s, body in sorted(answers.items())),
    }
    yield "\n".join(f"- {name}: {fact}" for name, fact in facts.items() if fact)
    yield parameter_table(described_here)


def route_index() -> Iterator[str]:
    api = json.loads(read("app/openapi.json"))
    for tag in api["tags"]:
        yield f"## {tag['name'].capitalize()}"
        yield route_table(api, tag["name"], code)


def route_details() -> Iterator[str]:
    api = json.loads(read("app/openapi.json"))
    yield "## Authorization"
    yield api["components"]["securitySchemes"]["bearer"]["description"]
    yield "## Common parameters"
    yield parameter_table(api["components"]["parameters"][name] for name in COMMON_PARAMETERS)
    yield "## Common errors"
    yield f"Besides the answers that it lists, a route can give these: {', '.join(COMMON_ERRORS)}."
    first_routes: dict[str, str] = {}
    for tag in api["tags"]:
        yield f"## {tag['name'].capitalize()}"
        yield route_table(api, tag["name"], route_link)
        for path, method in tagged_routes(api, tag["name"]):
            yield from route(api, path, method, first_routes)
    yield "## Objects"
    for name, schema in sorted(api["components"]["schemas"].items()):
        yield f"### The {name} object"
        for part in [schema, *schema.get("allOf", [])]:
            yield part.get("description", "")
            if "$ref" in part or "oneOf" in part:
                yield f"It has the fields of {type_of(part)}."
            yield table("field type required meaning", fields(part))


def settings(helps: dict[str, str]) -> Iterator[str]:
    ranges = {option[2]: option[3] for option in OPTION.findall("".join(helps.values()))}
    for title, body in sections(read("deploy/rollcall.conf")):
        topic, unit = title.split(": ", 1)
        yield f"## {topic}"
        service, *advice = re.split("[,;] ", unit, maxsplit=1)
        yield "; ".join([f"These settings belong to the unit `{service}`", *advice]) + "."
        for block in body.strip().split("\n\n"):
            defaults = re.findall(r"^#(\w+)=(.*)", block, re.M)
            yield "### " + ", ".join(code(name) for name, _ in defaults)
            yield "\n".join(re.findall(r"^# (.*)", block, re.M))
            for name, value in defaults:
                label = f"Default of `{name}`" if len(defaults) > 1 else "Default"
                bounds = f" Range: {ranges[name]}." if ranges.get(name) else ""
                yield f"{label}: {code(value) or 'empty'}.{bounds}"


def ctl_commands(text: str) -> Iterator[str]:
    """Gives each command of `rollcallctl --help all` a heading."""
    title, overview, *pages = re.split(r"^(?=usage: )", text, flags=re.M)
    yield "## rollcallctl"
    yield f"```text\n{title}{overview.strip()}\n```"
    for page in pages:
        yield "### " + re.findall(r"rollcallctl(?: [a-z][a-z-]*)+", page)[0]
        yield f"```text\n{page.strip()}\n```"


def commands(ctl_help: str, helps: dict[str, str]) -> Iterator[str]:
    yield from ctl_commands(ctl_help)
    for command, text in helps.items():
        options = list(OPTION.finditer(text))
        if OPTION.sub("", text[options[0].start():options[-1].end()]):
            sys.exit(f"{command} --help has a line among its options that OPTION does not match")
        yield f"## {command}"
        yield f"```text\n{text[:options[0].start()].strip()}\n```"
        yield table("option meaning variable default",
                    ([code(name), meaning + (f" ({bounds})" if bounds else ""), code(variable),
                      code(default)]
                     for name, meaning, variable, bounds, default in OPTION.findall(text)))
        yield text[options[-1].end():]


def placeholder(template: re.Match[str]) -> str:
    """Names what Prometheus fills in. A format that QUANTITIES lacks stops the generation."""
    variable, function, unit = template.groups("")
    name = QUANTITIES[function + unit] if variable == "value" else variable
    return code(f"<{name}>")


def alert(rule: str) -> Iterator[str]:
    name = rule.split()[0]

    def field(key: str) -> str:
        found = re.search(rf"^( +){key}: (?:[|>][-+]?\n)?(.*(?:\n\1 .*)*)", rule, re.M)
        if not found:
            sys.exit(f"deploy/monitoring/alerts.yml: {name} needs `{key}`")
        return re.sub(r"^ +", "", found[2], flags=re.M)

    def annotation(key: str) -> str:
        text = TEMPLATE.sub(placeholder, field(key)[1:-1])
        return text.replace("](docs/reference/", "](").replace("](docs/", "](../")

    severity = re.findall(r"severity: (\w+)", field("labels"))[0].capitalize()
    delay = f"after {field('for')}" if re.search(r"^ +for:", rule, re.M) else "at once"
    yield f"### {name}"
    yield f"**{severity}**, {delay}: \"{annotation('summary')}\". {annotation('description')}"
    yield annotation("action")
    yield f"```promql\n{field('expr')}\n```"


def alerts() -> Iterator[str]:
    for title, body in sections(read("deploy/monitoring/alerts.yml")):
        yield f"## {title}"
        for rule in body.split("- alert: ")[1:]:
            yield from alert(rule)


def help_of(programs: Path, command: str) -> str:
    program, *arguments = command.split()
    env = {name: value for name, value in os.environ.items() if not name.startswith("ROLLCALL_")}
    return subprocess.check_output([str(programs.resolve() / program), *arguments, "--help"],
                                   env=env, encoding="utf-8")


def page_text(page: str, blocks: Iterable[str]) -> str:
    """Returns the written head of a page, followed by the blocks."""
    head = read(page).split(MARK)[0] + MARK
    return head + "".join(f"\n{block.strip()}\n" for block in blocks if block.strip())


def update_page(name: str, blocks: Iterable[str], check: bool) -> None:
    """Writes a page of the reference. With `check`, it only exits if the page is stale."""
    page = f"docs/reference/{name}.md"
    text = page_text(page, blocks)
    if not check:
        (ROOT / page).write_text(text, "utf-8")
    elif text != read(page):
        sys.exit(f"{page} differs from its source: run `make reference`")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, help="the folder of the built programs")
    parser.add_argument("--check", action="store_true", help="only fail if a page is stale")
    arguments = parser.parse_args()
    helps = {command: help_of(arguments.programs, command) for command in COMMANDS}
    ctl_help = help_of(arguments.programs, "rollcallctl all")
    for name, blocks in [("routes", route_index()), ("settings", settings(helps)),
                         ("commands", commands(ctl_help, helps)), ("alerts", alerts())]:
        update_page(name, blocks, arguments.check)


if __name__ == "__main__":
    main()
