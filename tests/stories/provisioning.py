"""Stories of an application that invites, removes, reuses ids, fails and is restored.

After each round of steps, accounts, teams and profiles must equal what Rollcall has, and no leaver
may have a session.

Two cases are undecidable, and must stay rare. An unused invitation may reach another holder of its
email after a rename, a restore or a late webhook. A person who was forgotten at going live may use
a second account until the next single sign-on.

In members/, a new step belongs in customer.py, a new check in oracle.py, and a new kind of sign-in
in identity.py.
"""
import argparse
import signal
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from functools import partial

from world import LIBRARIES, ROOT, hosting, running_node

from members.app import Application
from members.inbox import Inbox
from members.story import OPTIONS, Story

STORIES_PER_NODE = 60  # A webhook must reach its story within the five minutes of its signature.
UNDECIDABLE_SHARE = .02  # of all people
UNDECIDABLE_BY_CHANCE = 4


def tell(library: str, plots: list[tuple[str, int]]) -> Counter:
    script = ROOT / "tests/stories/members/app.js"
    process = hosting(script) if library == "typescript" else nullcontext()
    with running_node() as world, Inbox(world) as inbox, process as host, \
            ThreadPoolExecutor(12) as pool:
        stories = [Story(world, inbox, partial(host, number) if host else Application(), *plot)
                   for number, plot in enumerate(plots)]
        for afterwards in (world.back_up, world.restore, lambda: None):
            list(pool.map(Story.advance, stories))
            afterwards()
    return sum((story.counts for story in stories), Counter())


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--runs", type=int, default=3, help="seeds for each choice of options")
    parser.add_argument("--options", nargs="+", choices=OPTIONS, default=OPTIONS,
                        help="how many of tickets, provision, group and failed are set")
    parser.add_argument("--library", choices=LIBRARIES, default=LIBRARIES[0])
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    plots = [(options, seed)
             for seed in range(args.seed, args.seed + args.runs) for options in args.options]
    counts = Counter()
    for first in range(0, len(plots), STORIES_PER_NODE):
        counts += tell(args.library, plots[first:first + STORIES_PER_NODE])
    print(*(f"{name}={count}" for name, count in sorted(counts.items())))
    bound = UNDECIDABLE_BY_CHANCE + int(UNDECIDABLE_SHARE * counts["people"])
    if counts["undecidable"] > bound:
        sys.exit(f"[FAIL] {counts['undecidable']} cases were undecidable, and the bound is {bound}")
    print(f"{len(plots) - counts['failed']} passed, {counts['failed']} failed")
    return bool(counts["failed"])


if __name__ == "__main__":
    sys.exit(main())
