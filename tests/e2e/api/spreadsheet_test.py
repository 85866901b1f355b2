"""The access review's file. With this command, Chromium saves it and LibreOffice opens it:

    deploy/packages calc && SPREADSHEET_CALC=yes make test T='spreadsheet/*'
"""
import csv
import os
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest

from vendor import as_vendor, ask
from webhooks import ROOT

WITH_CALC = os.environ.get("SPREADSHEET_CALC") == "yes"
pytestmark = [pytest.mark.slow, pytest.mark.needs("browser" if WITH_CALC else "npm")]

ACME = "/directories/acme"
FILES = {"commas.csv": ",", "semicolons.csv": ";"}
TABLE = "{urn:oasis:names:tc:opendocument:xmlns:table:1.0}"

PLAIN = ["4711", "00u1abcd", "5f1c0000-1e10-4000-8000-000000000001", "Lee, Ann; \"Jo\"", "May",
         "Zoë 山田 علي 🙂"]
MARKED = ["116234567890123456789", "004711", "12e345", "1E5", "1.50", "1,000", "3/4", "50%", "(7)",
          "2024-01-02T03:04:05", "Mar-1", "1:30 pm", "$5", "true", "=1+1", "+1+1", "-1+1", "@A1"]
# Each text is a user's name, userName and key. The value is what a spreadsheet must show.
SHOWN = {text: text for text in PLAIN} | {text: "'" + text for text in MARKED} | {
    "a;=1+1;b": "a;'=1+1;b", "a,=1+1,b": "a,'=1+1,b",
    'a";=1+1;b': 'a";\'=1+1;b', 'a",=1+1,b': 'a",\'=1+1,b'}
BROKEN_NAME = "x\n=1+1;y\r=2+2,z\t=3"


def populate() -> None:
    def create(kind: str, **resource: object) -> str:
        return ask(201, "POST", f"{ACME}/scim/v2/{kind}", resource, writer)["id"]

    writer = as_vendor()
    ask(201, "POST", "/directories", {"name": "acme", "match": "externalId", "live": False})
    for role in "owner", "reader":
        ask(201, "POST", "/roles", {"name": role})
    ask(200, "PATCH", ACME, {"default_role": "reader"})
    member = create("Users", userName="ann", externalId="ann", displayName=BROKEN_NAME)
    for name in "Platform", "Backend", "Engineering":
        member = create("Groups", displayName=name, externalId=name, members=[{"value": member}])
    ask(200, "PUT", f"{ACME}/mappings/{member}", {"roles": ["owner"]})
    for text in SHOWN:
        create("Users", userName=text, externalId=text, displayName=text)


def read_plainly(file: Path, separator: str) -> list[list[str]]:
    with open(file, encoding="utf-8-sig", newline="") as lines:
        rows = list(csv.reader(lines, delimiter=separator))
    formulas = [cell for row in rows for cell in row if cell.lstrip().startswith(tuple("=+-@"))]
    assert not formulas, formulas
    return rows


def read_in_calc(file: Path, separator: str) -> list[list[str]]:
    """These options convert the most: quotes do not mark text, and dates are detected."""
    subprocess.run(["soffice", f"-env:UserInstallation={file.with_name('profile').as_uri()}",
                    "--headless", f"--infilter=CSV:{ord(separator)},34,76,1,,1033,false,true",
                    "--convert-to", "fods", "--outdir", file.parent, file],
                   check=True, capture_output=True, timeout=300)
    sheet = file.with_suffix(".fods")
    rows = []
    for row in ElementTree.parse(sheet).iter(TABLE + "table-row"):
        cells = []
        for cell in row:
            assert TABLE + "formula" not in cell.attrib, cell.attrib
            text = "".join(cell.itertext()).strip()
            cells += [text] * int(cell.get(TABLE + "number-columns-repeated", 1))
        rows.append(cells)
    sheet.unlink()
    return rows


def check_rehearsal(rows: list[list[str]]) -> None:
    _, ann, *others, unclaimed = rows
    for row, shown in zip(others, SHOWN.values(), strict=True):
        assert row[1] == row[2] == row[4] == shown, (row, shown)
    assert ann[1] == "x =1+1;y =2+2,z =3", ann
    assert ann[7:] == ["group “Engineering” through “Platform”", "after going live"], ann
    assert unclaimed[5:] == ["", "", "", "going live deactivates this account"], unclaimed


def save(script: str) -> None:
    """Saves the files in the cluster's folder."""
    subprocess.run(["node", Path(ROOT, "tests/console", script)], check=True)


def test_the_file_misleads_no_auditor(cluster: Path) -> None:
    script, read = ("review.js", read_in_calc) if WITH_CALC else ("spreadsheet.js", read_plainly)
    populate()
    ask(201, "POST", ACME + "/users", {"name": "Old", "email": "old@acme.example"})
    save(script)
    for name, separator in FILES.items():
        # A spreadsheet that expects the other separator must find no formula either.
        sheets = {expected: read(cluster / name, expected) for expected in FILES.values()}
        check_rehearsal(sheets[separator])

    ask(200, "PATCH", ACME, {"live": True})
    ask(201, "POST", ACME + "/users", {"name": "Late", "email": "late@acme.example"})
    for live, caveat in (True, "the provider does not manage"), (False, "going live deactivates"):
        ask(200, "PATCH", ACME, {"live": live})
        save("spreadsheet.js")
        _, *claimed, late = read_plainly(cluster / "commas.csv", ",")
        assert {row[8] for row in claimed} == {"yes"}, claimed
        assert late[5:] == ["reader", "", "default role", f"yes, but {caveat} this account"], late
