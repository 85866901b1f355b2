"""Holds each number in the section "Limits" of docs/reference/limits.md against its constant."""
import os
import re
import shlex
import subprocess
from bisect import bisect_left
from fractions import Fraction
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
#: Sizes are compared in bytes, and times in milliseconds.
UNITS = {"": 1, "kB": 1000, "MB": 1000**2, "KiB": 1 << 10, "MiB": 1 << 20, "ms": 1, "s": 1000,
         "minutes": 60_000, "hours": 3_600_000, "days": 86_400_000}
NGINX_UNITS = {"": 1, "k": 1 << 10, "m": 1 << 20, "s": 1000}
WORDS = {"a quarter": Fraction(1, 4), "a second": 1000, "a minute": 60_000, "an hour": 3_600_000}
QUANTITY = (rf"({'|'.join(WORDS)}|2\^\d+(?: − 1)?"
            rf"|\d+(?:,\d{{3}})*(?:\.\d+)?(?: (?:{'|'.join(filter(None, UNITS))})\b)?)")
#: These digits are no limits: HTTP statuses, the names of protocols, and the targets of links.
NO_LIMIT = re.compile(r"(?<![\d,.])(?:40[09]|41[034]|42[29]|50[34])(?!,?\d| days| bytes)"
                      r"|IPv[46]|\]\([^)]*\)")


def setting(path, pattern):
    """Returns the number that each match of the pattern has in the place of `#`."""
    found = set(re.findall(pattern.replace("#", r"(\d+)([kms]?)"), (ROOT / path).read_text()))
    assert len(found) == 1, f"{path} must have one value for {pattern!r}, but has {found}"
    number, unit = found.pop()
    return int(number) * NGINX_UNITS[unit]


def guard(pattern):
    return setting("deploy/nginx/guard.conf", pattern)


def large(pattern):
    return setting("deploy/nginx/large.conf", pattern)


def smallest_body(variable, below=1 << 24):
    """Returns the smallest Content-Length that sets this variable of nginx."""
    text = (ROOT / "deploy/nginx/guard.conf").read_text()
    pattern = re.search(rf'map \$content_length \${variable} .*?"~(.*?)"', text, re.S)[1]
    return bisect_left(range(below), True, key=lambda size: bool(re.match(pattern, str(size))))


def limits():
    """Returns passages of the page, each with the values of its `{}`.

    A string is an expression in C. If several files define a macro, write `FILE:MACRO`.
    """
    header_line = guard(r"large_client_header_buffers \d+ #;")
    return [
        # Users
        ("id that an import keeps | {} |", "USERS_KEPT_ID_MAX"),
        ("which skips {} to {} | {} |",
         "directory_load.c:SKIP", "2 * directory_load.c:SKIP", "USERS_KEPT_ID_MAX"),
        ("non-ASCII case | {} |", "ALIKE_EMAILS_MAX"),
        ("PATCH answers | {} each, for {} |", "STATE_KEYS_MAX", "STATE_KEYS_MS"),
        ("in a feed | {} each, for {} |", "STATE_TOMBSTONES_MAX", "STATE_TOMBSTONES_MS"),
        # Memory. A directory keeps five kinds of records besides its users and groups.
        ("may take {} of the quota or {},",
         "1.0 / STATE_RETAINED_PART", "STATE_RETAINED_BYTES_MIN"),
        ("Without a quota, each may take {}.", "STATE_RETAINED_BYTES_UNLIMITED"),
        ("at most **{} times its quota**",
         "1 + 1.0 / STATE_RESERVE_PART + 5.0 / STATE_RETAINED_PART"),
        ("is under {}, the bound is {} times the quota plus {}.",
         "STATE_RETAINED_PART * STATE_RETAINED_BYTES_MIN", "1 + 1.0 / STATE_RESERVE_PART",
         "5 * STATE_RETAINED_BYTES_MIN"),
        ("Add {} for each user", "2 * STATE_DISABLE_BYTES_MAX"),
        ("another {} for {}.", "STATE_STAGES_MAX * CUT_PART_BYTES", "STATE_STAGE_MS"),
        # Requests
        ("| body | {} | 413 |\n| nesting of JSON", "REQUEST_BODY_BYTES_MAX"),
        ("| body | {} | 413 |\n| nesting of JSON", guard("client_max_body_size #;")),
        ("nesting of JSON | {} levels", "JSON_DEPTH_MAX"),
        ("| header | {}, {} a line",
         guard("large_client_header_buffers # ") * header_line, header_line),
        ("time for the header | {} |", guard("client_header_timeout #;")),
        ("without progress | {} |", guard("(?:client_body|send)_timeout #;")),
        ("wait for a leader | {} |", "REPLICA_WAIT_MS"),
        ("(`ROLLCALL_DEADLINE_MS`) | {} |",
         setting("app/shared/options.c", '"ROLLCALL_DEADLINE_MS", "#"')),
        ("wait for a worker | {} |", setting("nginx.conf", r"fastcgi_read_timeout #;\n")),
        ("mapping or directory | {} |", "EXCHANGE_WRITE_MS"),
        ("streamed list | {} |", "1000 * LISTING_SECONDS_MAX"),
        # SCIM bodies
        ("SCIM group may exceed {},", "REQUEST_BODY_BYTES_MAX"),
        ("| body | {} | 413 |\n| a body's", "REQUEST_LARGE_BYTES_MAX"),
        ("| about {}, where each value counts {} bytes", "COMPILE_COST_MAX", "COMPILE_VALUE_COST"),
        ("user or group, without members | {} |", "RESOURCE_DOCUMENT_BYTES_MAX"),
        ("nesting of a user or group | {} levels", "RESOURCE_DEPTH_MAX"),
        ("members in a request | {} |", "RESOURCE_MEMBERS_MAX"),
        ("in a PATCH | {}, and about {} without",
         "RESOURCE_OPERATIONS_MAX", "COMPILE_OPERATIONS_BYTES_MAX"),
        ("bodies of {} or more, at a host | {} at once",
         smallest_body("body_size"), large("limit_conn large_bodies #;")),
        ("bodies of {} or more, at a host | {} a second | {} wait", smallest_body("huge_sender"),
         guard("huge_bodies:1m rate=#r/s"), large("zone=huge_bodies burst=#;")),
        # Files
        ("| size | {} |", "REQUEST_LARGE_BYTES_MAX"),
        ("| size | {} |", large(r"client_max_body_size (?=\d+m)#;")),
        ("rows; cells | {}; {} |", "LAYOUT_ROWS_MAX", "LAYOUT_CELLS_MAX"),
        ("groups; memberships | {}; {} |", "ROSTER_GROUPS_MAX", "ROSTER_MEMBERSHIPS_MAX"),
        ("a row | {} columns and {} |", "CSV_FIELDS_MAX", "CSV_RECORD_BYTES_MAX"),
        ("an ID | {} bytes", "IDENTITY_ID_BYTES_MAX"),
        ("the name of a group | {} bytes", "roster.c:GROUP_NAME_BYTES_MAX"),
        ("a parameter | {} bytes", "UPLOAD_QUERY_VALUE_BYTES_MAX"),
        ("percent-encoded query | {} |", header_line),
        ("settings together | {} bytes", "SOURCE_FILE_MEMO_BYTES_MAX"),
        ("of a directory | {} in a burst, then one every {} |", "SOURCE_BURST", "SOURCE_PACE_MS"),
        ("directory's files under way, at one nginx | {}, and {} of them large |",
         large("limit_conn files_of_directories +#;"), large("large_files_of_directories #;")),
        ("at one nginx | {} large ones, {} others of {} or more, and {} smaller ones |",
         large("limit_conn large_files #;"), large("limit_conn medium_files #;"),
         smallest_body("medium_file", 1_000_000), large("limit_conn small_files #;")),
        ("is *large* from {} on", "UPLOAD_QUEUE_LARGE_BYTES"),
        ("is *large* from {} on", smallest_body("medium_file", 1_000_000) * 10),
        ("wait for a file's turn | {} |", "UPLOAD_QUEUE_WAIT_MS"),
        ("in one worker | {} and {}, for",
         "UPLOAD_QUEUE_FILES_MAX", "UPLOAD_QUEUE_BYTES_MAX"),
        ("`Retry-After` of {} to {} seconds", "EXCHANGE_RETRY_S_MIN", "EXCHANGE_RETRY_S_MAX"),
        ("reading and planning | {} and {} |", "1000 * OUTPUT_PLAN_S", "CONFINE_MEMORY_MIB << 20"),
        ("| writing | {} |", "1000 * OUTPUT_WRITE_S"),
        ("unattended file can make | {} |", "REVIEW_RETURNS_MAX"),
        ("in an answer | {} items or {} |", "SUMMARY_LISTED_MAX", "SUMMARY_LIST_BYTES"),
        # Sources
        ("users and groups together | {} |", "RECORDS_MAX"),
        ("| memberships | {} |", "RECORDS_EDGES_MAX"),
        ("text of all entries | {} |", "RECORDS_TEXT_BYTES_MAX"),
        ("an external ID | {} bytes", "RECORD_KEY_BYTES_MAX"),
        ("or other field | {} bytes", "RECORD_FIELD_BYTES_MAX"),
        ("runs and PUTs | {} in a burst, then one every {} |", "SOURCE_BURST", "SOURCE_PACE_MS"),
        ("if over {}% and at least {} of", "DOUBT_PERCENT_MAX", "DOUBT_COUNT_MIN"),
        ("Workspace is valid for {}.", "SOURCE_PROOF_MS"),
        # Each client
        ("an IPv6 /{}.", 8 * guard(r"<subnet>\.\{#\}")),
        ("may send {} requests a second, and {} under",
         guard("zone=requests:10m rate=#r/s"), guard("zone=requests_of_directories:10m rate=#r/s")),
        # Each directory
        ("may have {} requests of each kind", "WORKERS_REQUESTS_MAX"),
        ("may have {} requests of each kind", "WORKERS_LOGINS_MAX"),
        ("may have {} requests of each kind", "WORKERS_STREAMS_MAX"),
        ("only {} long scans", "WORKERS_SCANS_MAX"),
        # Work
        ("expected to take over {}.", "ADMISSION_WORK / WORK_MS"),
        ("a change of {} members", "(ADMISSION_WORK / MEMBER_WORK / 100 + 1) * 100"),
        ("directory's turn | {} |", "FAIR_WAIT_MS"),
        ("a large write | {} to {} |",
         "(BUSY_WAIT_MS - FORWARDED_HOLD_MS) / 1000.0", "BUSY_WAIT_MS"),
        ("other large bodies | {} |", "PACING_LARGE_WAIT_MS"),
        ("nothing to send yet | {} |", "REPLY_HEAD_MS"),
        ("on the attributes | {} |", "PATCH_WORK_MAX / WORK_MS"),
        ("on one user or group | {} |", "FILTER_WORK_MAX / WORK_MS"),
        # All clients of a host
        ("about {} waiting requests", "NODE_BUSY"),
        ("serves up to {} clients", "WATCHERS_MAX"),
        ("takes {} connections, and needs `LimitNOFILE={}`",
         setting("nginx.conf", "worker_connections #;"),
         setting("deploy/units/rollcall-nginx.service", "LimitNOFILE=#")),
        # Webhooks
        ("A request may take {} and {}.", "ATTEMPT_BODY_BYTES_MAX", "POST_TIMEOUT_MS"),
        ("endpoints of a cluster | {} |", "WEBHOOKS_MAX"),
        ("endpoint's URL | {} bytes", "WEBHOOK_URL_BYTES_MAX"),
        ("headers | {}, with {} bytes", "WEBHOOK_HEADERS_MAX", "WEBHOOK_HEADERS_TEXT_BYTES_MAX"),
        ("`batch` | {} events", "WEBHOOK_BATCH_MAX"),
        # Roles
        ("roles of a cluster | {} |", "ROLES_MAX"),
        ("custom roles | {}, with {} bytes", "OWN_ROLES_MAX", "OWN_ROLES_BYTES_MAX"),
        ("its description | {} bytes; {} bytes",
         "ROLE_NAME_BYTES_MAX", "ROLE_DESCRIPTION_BYTES_MAX"),
        ("a directory's mappings | {},", "MAPPINGS_MAX"),
        ("#when-a-group-is-deleted) | {}, for {} |", "MAPPINGS_WAITING_MAX", "MAPPINGS_WAIT_MS"),
        ("a directory's rules | {}, in {} |", "RULES_MAX", "RULES_BYTES_MAX"),
        ("rules read | {} |", "RULES_ATTRIBUTES_MAX"),
        ("its value | {} bytes; {} bytes", "RULE_ATTRIBUTE_BYTES_MAX", "RULE_VALUE_BYTES_MAX"),
        # The audit log
        ("your other tokens | {} each", "AUDIT_VENDOR_BYTES"),
        ("its other tokens | {} each", "AUDIT_CUSTOMER_BYTES"),
        ("age of a record | {} |", "AUDIT_AGE_MS"),
        # The cluster
        ("| nodes | {}, of which {} vote", "CONFIG_MEMBERS_MAX", "RAFT_MEMBERS_MAX"),
        ("unbound tokens | {}, and {} in", "DIRECTORY_TOKENS_MAX", "TOKEN_FILE_TOKENS_MAX"),
        ("of one token | the newest {} |", "TOKEN_ACCESS_MAX"),
        ("outside the cluster | {} in {} |", "PEERS_FOREIGN_HANDSHAKES_MAX", "peers.c:TICK_MS"),
        ("| tokens | {};", "DIRECTORY_TOKENS_MAX"),
        ("| domains | {}, of up to {} bytes", "DOMAINS_MAX", "DOMAIN_NAME_BYTES_MAX"),
        ("one in {} for each domain; after {} in a burst, one {} |",
         "LOOKUPS_GAP_MS", "LOOKUPS_BURST", "LOOKUPS_REFILL_MS"),
        ("missed sign-ins | {}; {}, both for {} |",
         "NOTE_REFUSALS_MAX", "NOTE_MISSES_MAX", "STATE_TOMBSTONES_MS"),
    ]


#: These passages have numbers that only illustrate a limit.
EXAMPLES = ["replacing 100,000 members"]


def section():
    return (ROOT / "docs/reference/limits.md").read_text().split("\n## Limits\n")[1]


def find(passage, text):
    matches = list(re.finditer(QUANTITY.join(map(re.escape, passage.split("{}"))), text))
    assert len(matches) == 1, f"the page must have {passage!r} once"
    return matches[0]


def value_of(quantity):
    if quantity in WORDS:
        return WORDS[quantity]
    if power := re.fullmatch(r"2\^(\d+)( − 1)?", quantity):
        return 2 ** int(power[1]) - bool(power[2])
    number, _, unit = quantity.partition(" ")
    return Fraction(number.replace(",", "")) * UNITS[unit]


def run(*command, stdin=None):
    return subprocess.check_output(command, input=stdin, text=True)


def definitions():
    """Returns each macro's file, by the macro's name and by `FILE:MACRO`. None means several."""
    files = {}
    for path in [*ROOT.glob("app/**/*.[ch]"), *ROOT.glob("raft/**/*.[ch]")]:
        for name in set(re.findall(r"^#define (\w+)", path.read_text(), re.M)):
            for key in name, f"{path.name}:{name}":
                files[key] = None if key in files else path
    return files


def evaluate(expressions, folder):
    """Returns the value of each expression in C.

    The files cannot all be compiled together, so the preprocessor first expands the expressions.
    A .c file's macros may clash with another's, so each such file gets a pass of its own.
    """
    compiler = shlex.split(os.environ.get("CC", "cc"))
    libraries = run("pkg-config", "--cflags", "fcgi", "json-c", "libuv", "libcurl").split()
    defined, passes, expanded = definitions(), {}, {}
    for expression in expressions:
        names = re.findall(r"(?:\w+\.c:)?[A-Z]\w+", expression)
        assert all(map(defined.get, names)), f"one file must define each macro of {expression!r}"
        files = {defined[name] for name in names}
        source = next((file for file in files if file.suffix == ".c"), None)
        passes.setdefault(source, {})[expression] = files
    for members in passes.values():
        lines = [f'#include "{file}"' for file in sorted(set().union(*members.values()))]
        lines += ["@limit " + re.sub(r"\w+\.c:", "", expression) + " @" for expression in members]
        output = run(*compiler, "-E", "-P", "-D_GNU_SOURCE", f"-I{ROOT}", *libraries, "-xc", "-",
                     stdin="\n".join(lines))
        expanded.update(zip(members, re.findall(r"@limit ([^@]*)@", output), strict=True))
    includes = "".join(f"#include <{name}.h>\n" for name in ("stdio", "string"))
    prints = "".join(f'printf("%f\\n", (double)({text}));\n' for text in expanded.values())
    run(*compiler, "-o", folder / "limits", "-xc", "-",
        stdin=f"{includes}int main(void) {{\n{prints}}}\n")
    return dict(zip(expanded, map(Fraction, run(folder / "limits").split()), strict=True))


def test_each_limit_equals_its_constant(tmp_path):
    text, table, wrong = section(), limits(), []
    values = evaluate({one for _, *sources in table for one in sources if isinstance(one, str)},
                      tmp_path)
    for passage, *sources in table:
        for quantity, source in zip(find(passage, text).groups(), sources, strict=True):
            value = values.get(source, source)
            if value_of(quantity) != value:
                wrong.append(f"{passage!r} says {quantity}, but the code has {value}")
    assert not wrong, "\n".join(wrong)


def test_each_number_has_a_constant():
    text = section()
    spans = [match.span() for match in NO_LIMIT.finditer(text)]
    spans += [find(example, text).span() for example in EXAMPLES]
    for passage, *sources in limits():
        spans += [find(passage, text).span(n + 1) for n in range(len(sources))]
    rest = list(text)
    for start, end in spans:
        rest[start:end] = "_" * (end - start)
    unheld = [line for line in "".join(rest).splitlines() if re.search(r"\d", line)]
    assert not unheld, "these lines have a number that `limits` lacks:\n" + "\n".join(unheld)
