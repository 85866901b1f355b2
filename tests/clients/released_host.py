"""Python's part of released_test.py. It makes the calls in its input, and prints their results."""

import inspect
import json
import sys

import psycopg2
import rollcall_client as library


def parameters(function):
    """Yields each way in which a caller may pass or omit an argument."""
    for position, one in enumerate(inspect.signature(function).parameters.values()):
        if one.kind in (one.POSITIONAL_ONLY, one.POSITIONAL_OR_KEYWORD):
            yield f"{one.name} at {position}"
        if one.kind != one.POSITIONAL_ONLY:
            yield f"{one.name} by name"
        if one.default is not one.empty:
            yield f"{one.name} omitted"


def exports():
    for name in library.__all__:
        yield name
        for method, function in inspect.getmembers(getattr(library, name), inspect.isfunction):
            if method == "__init__" or not method.startswith("_"):
                yield from (f"{name}.{method}: {way}" for way in parameters(function))


def call(name, *arguments):
    if name == "exports":
        return list(exports())
    with db:
        try:
            return getattr(rollcall, name)(db, *arguments)
        except library.Refused as refusal:
            return refusal.reason


db = psycopg2.connect("")
provisioning = {"provision": True, "tickets": True, "failed": lambda *_: None}
rollcall = library.Rollcall(sys.argv[1], "t", create=lambda *_: "new", end_sessions=lambda *_: None,
                            **provisioning if json.loads(sys.argv[2]) else {})
print(json.dumps([call(*one) for one in json.load(sys.stdin)], default=vars))
