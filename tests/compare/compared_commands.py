"""Every command of rollcallctl, generated files to import, and generated settings."""
import json
import re
from itertools import product

from scim import ENTERPRISE, USER
from twins import BY_NAME

#: The commands in their order. None of them reaches beyond its cluster and its folder.
COMMANDS = """
    status; member list --json; member add 2 {peer} --no-wait; member address 2 {peer} --no-wait
    member promote 9; member demote 9; member replace 9 3 {peer}; member remove 2; lead 1; lead 9
    drain; drain --undo; token alice --role admin; token alice --role none; dismiss-restored
    directory add ctl --match externalId --rehearse; directory add ctl; directory add Ctl
    directory set ctl --display-name Acme; directory link ctl --may-map; directory token ctl
    directory revoke 999; directory go-live ctl; directory freeze ctl; directory thaw ctl
    directory reclaim ctl; domain add ctl ctl.test; domain check ctl ctl.test; domain list ctl
    domain verify ctl Bücher.test; domain verify ctl none; domain unverify ctl ctl.test
    domain delete ctl ctl.test; export - --directory life; export - --csv --bom --directory life
    export life.ndjson --scim --directory life; import life.ndjson --directory ctl --dry-run
    import life.ndjson --directory ctl; directory release-keys ctl; directory close ctl
    directory list
    backup life.backup --directory life; directory remove life; directory load life life.backup
    backup full; backup base --since 0; check full; check life.ndjson; merge full full
    restore full --dir wal --cluster copy; wal verify wal; wal dump absent; wal migrate absent new
    recover lost --dir absent; trim-redis absent; tls init --dir ca --cluster ctl
    tls issue 1 --dir ca; tls show --dir ca; tls retire --dir ca; doctor --config absent
    setup --check --config absent; setup host 2 127.0.0.1 --config absent"""
COLUMNS = ["status", "Employee Status", "active", "is_enabled", "suspended", "state", "end_date"]
CELLS = ["A L T", "T T", "T F", "t f", "1 0", "yes no", "Active Terminated", "Full-time Leave",
         "CA NY", "2001-01-01 2999-01-01"]
SHEET = 'name,email,externalId,groups\n"Lee, Zoë",zoe@x.test,7,Sales;Ops\n=Bob,BOB@x.test,,\n'
SAVED = {"as it is": SHEET.encode(), "for Windows": SHEET.replace("\n", "\r\n").encode("utf-8-sig"),
         "in UTF-16": SHEET.encode("utf-16"), "in Latin-1": SHEET.encode("latin-1"),
         "with tabs": SHEET.replace(",", "\t").encode(), "twice": 2 * SHEET.encode(),
         "with a title": b"Staff\n\n" + SHEET.encode(), "cut off": SHEET.encode()[:38]}
#: The external IDs of the rows with the ids 1 to 4, and the managers of the last three.
EXTERNAL_IDS = {"no": [None] * 4, "one unrelated": ["900417", None, None, None],
                "the same": "1 2 3 4".split(), "exchanged": "2 1 4 3".split(),
                "long": "901 902 903 904".split(), "textual": "a b c d".split()}
MANAGERS = ["1 1 2", "7 8 8", "901 901 902", "a a b", "1 902 8"]
VALUES = ["", "0", "7", "-1", "99999999999", "yes", "off", "a b", '"7"', "7 # note", "/absent",
          "127.0.0.1", "127.0.0.1:80", "127.0.0.0/8", "http://127.0.0.1/a"]
#: `setup --check` would ask the machine's resolver for a name in these settings.
ADDRESSES = re.compile("RAFT|MEMBERS|JOIN|HTTPS?|REDIS|FRONT_OF")
LABELS = ["Grade", "Grade (A=junior; B=senior)", "Level 1=low", "Cost center floor=Floor",
          "Cost center;Floor=Floor", "Badge id=Id", "x=y", "Größe", "a" * 99]


def import_file(twins, case, data, **settings):
    """A present user takes the id 1, so the file's ids change."""
    name = f"import-{twins.compared}"
    twins.ask(case, "POST", "/directories", BY_NAME | {"name": name, **settings})
    twins.ask(case, "POST", f"/directories/{name}/users", {"name": "Present"})
    twins.write(name, data)
    twins.ctl(case, f"import {name} --directory {name}")
    twins.contents(case, name)


def import_files(twins):
    for column, cells in product(COLUMNS, CELLS):
        rows = [f"U{number},u{number}@x.test,{cell}" for number, cell in enumerate(cells.split())]
        import_file(twins, f"import of '{cells}' in '{column}'",
                    "\n".join([f"name,email,{column}", *rows]).encode())
    for way, data in SAVED.items():
        import_file(twins, f"import of a sheet {way}", data)
    for (kind, keys), managers, by in product(EXTERNAL_IDS.items(), MANAGERS, ["externalId", "id"]):
        rows = [{"schemas": [USER], "userName": f"u{number}", "id": str(number), "externalId": key,
                 ENTERPRISE: {"manager": manager and {"value": manager}}}
                for number, key, manager in zip(range(1, 5), keys, [None, *managers.split()])]
        import_file(twins, f"import of the managers '{managers}' by {by} with {kind} external IDs",
                    "\n".join(map(json.dumps, rows)).encode(), manager_by=by)


def check_settings(twins):
    template = (twins.sides[0].tree / "deploy/rollcall.conf").read_text()
    lines = [f"ATTRIBUTES=title,grade={label}" for label in LABELS] + [
        f"{name}={value}" for name, default in re.findall("^#ROLLCALL_(\\w+)=(.*)", template, re.M)
        for value in dict.fromkeys([default, *VALUES])
        if not ADDRESSES.fullmatch(name) or value in (default, "127.0.0.1", "127.0.0.1:80")]
    for line in lines:
        twins.ctl(f"setting {line}", "setup --check --config /dev/stdin", f"ROLLCALL_{line}\n")


def compare(twins):
    commands = re.split(r"[;\n] *", COMMANDS.strip())
    usages = "\n".join(twins.sides[0].run("rollcallctl", "--help", "all")["output"])
    for name in re.findall(r"^usage: rollcallctl ([a-z][a-z-]*(?: [a-z][a-z-]*)?)", usages, re.M):
        assert any(one.startswith(name) for one in commands), f"COMMANDS lacks {name}"
    for command in commands:
        twins.ctl("command", command)
    twins.contents("commands", "ctl")
    import_files(twins)
    check_settings(twins)
