"""Tells life stories to the example application, in one directory for each seed and provider.

A story without mistakes raises no warning, and the application's warnings end when the server's
do. Two intended losses may warn, because they look like mistakes: the last holder of a role is
demoted, or everybody leaves.

If a mistake makes access differ from what a SCIM provider tried to send, a warning or the set-up
page must say so, and following that advice must repair it.

With Google or LDAP, a person is disabled during each mistake. That person must be out after one
run, and everybody else must keep their account and roles, also after the repair.
"""
import argparse
import signal
import sys
import traceback
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

from mistakes import MISTAKES
from oracle import Takeover
from routines import ROUTINES
from story import KINDS, BriefStory, Story, UnsafeStory
from world import LIBRARIES, ProviderError, running


def passes(story, part=Story.tell):
    try:
        part(story)
    except (AssertionError, ProviderError, TimeoutError):
        print("\n    ".join([f"[FAIL] story {story.name}", *story.log, traceback.format_exc()]),
              flush=True)
        return False
    print(f"story {story.name}: {part.__name__} passed\n", end="", flush=True)
    return True


def finds_takeover(story):
    try:
        story.tell()
    except Takeover as takeover:
        print(f"takeover in story {story.name}", *story.log, takeover, sep="\n    ")
        return True
    except ProviderError as refusal:  # With that recipe, a leaver's name also blocks a rename.
        print(f"story {story.name} ends early: {refusal}")
    return False


def tell_all(world, stories, jobs):
    pool = ThreadPoolExecutor(jobs)
    try:
        results = list(pool.map(passes, stories))
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    world.restart_later(timedelta(hours=2))
    results = [passed and passes(story, Story.look_back) for story, passed in zip(stories, results)]
    counts = {story.kind: Counter() for story in stories}
    for story, passed in zip(stories, results):
        counts[story.kind].update(story.mistakes.counts, passed=passed, sign_ins=story.sign_ins)
        counts[story.kind].update(story.routines.counts)
    for kind, counted in counts.items():
        print(f"{kind}:", *(f"{name}={count:d}" for name, count in sorted(counted.items())))
    return results


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--runs", type=int, default=3, help="seeds for each provider")
    parser.add_argument("--provider", nargs="+", choices=KINDS, help="only these first providers")
    parser.add_argument("--next", nargs="+", choices=KINDS, default=list(KINDS),
                        help="the customer changes only to these providers")
    parser.add_argument("--mistakes", nargs="*", choices=MISTAKES, default=MISTAKES,
                        help="the customer makes only these mistakes")
    parser.add_argument("--routines", nargs="*", choices=ROUTINES, default=ROUTINES,
                        help="a life has only these routines")
    parser.add_argument("--jobs", type=int, default=32, help="stories that run at once")
    parser.add_argument("--direct", action="store_true",
                        help="hand the claims to the application without the issuer; faster")
    parser.add_argument("--brief", action="store_true",
                        help="sign in only the people whom a step has changed; faster")
    parser.add_argument("--unsafe", action="store_true",
                        help="follow the recipe of unsafe.js, and fail unless a takeover is found")
    parser.add_argument("--library", choices=LIBRARIES, default=LIBRARIES[0],
                        help="the example application, or host.py")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    seeds = range(args.seed, args.seed + args.runs)
    with running(*["--direct"] * args.direct, *["--unsafe"] * args.unsafe,
                 library=args.library) as world:
        if args.unsafe:
            results = [any(finds_takeover(UnsafeStory(world, kind, seed)) for seed in seeds)
                       for kind in args.provider or ("okta", "entra")]
        else:
            make = BriefStory if args.brief else Story
            stories = [make(world, kind, seed, args.next, args.mistakes, args.routines)
                       for seed in seeds for kind in args.provider or KINDS]
            results = tell_all(world, stories, args.jobs)
    print(f"{sum(results)} passed, {results.count(False)} failed")
    return not all(results)


if __name__ == "__main__":
    sys.exit(main())
