#!/usr/bin/env python3
"""Checks the length of the README and the guides, and the pages that other files name.

A heading is checked if the product names it as `"HEADING" in PAGE` or `PAGE, "HEADING"`.
"""
import os
import re
import subprocess
import sys
from pathlib import Path

README_LINES = 109
GUIDE_WORDS = 17500
POINTER = re.compile(r'(?:"([^"\n]+)" in )?\b(docs/[\w/-]+\.md)(?:, "([^"\n]+)")?')


def lengths():
    lines = len(Path("README.md").read_bytes().splitlines())
    if lines > README_LINES:
        yield f"README.md has {lines} lines, and may have {README_LINES}"
    words = sum(len(page.read_bytes().split()) for part in ("start", "guides", "operate")
                for page in Path("docs", part).rglob("*.md"))
    if words > GUIDE_WORDS:
        yield (f"start, guides and operate have {words} words, and may have {GUIDE_WORDS}: "
               "move exceptions to the reference")


def pointers():
    # These folders hold files of earlier releases, unchanged.
    frozen = [":!tests/formats/*/*", ":!tests/clients/released"]
    search = ["git", "grep", "--untracked", "-lI", "docs/", "--", ":!*.md", *frozen]
    for name in subprocess.check_output(search, text=True).splitlines():
        text = Path(name).read_text("utf-8")
        # Adjacent string literals of C are joined, and URLs are left out.
        text = re.sub(r'"\n\s*"|https?://\S+', "", text).replace('\\"', '"')
        for before, page, after in POINTER.findall(text):
            heading = "" if name.startswith("tests/") else before or after
            if not Path(page).exists():
                yield f"{name}: there is no {page}"
            elif heading and f"# {heading}\n" not in Path(page).read_text("utf-8"):
                yield f'{name}: {page} has no heading "{heading}"'


os.chdir(Path(__file__).resolve().parents[2])
sys.exit("\n".join([*lengths(), *pointers()]) or 0)
