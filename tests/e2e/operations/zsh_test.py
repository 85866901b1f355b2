"""A Mac's shell is zsh. When it is interactive, `#` begins no comment, and `[` begins a pattern."""
import re

import pytest

from harness import shell
from local_stack import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3)]
PAGES = [ROOT / "README.md", *ROOT.glob("docs/guides/*.md"), *ROOT.glob("app/clients/*/README.md"),
         *ROOT.glob("deploy/examples/*/README.md")]
INSTALLS = re.compile(r"^ *(?:make|docker|pip|npm|pnpm|gem|bundle|composer|mvn|tar|mkdir|cp"
                      r"|git clone|go (?:get|mod)) (?!['=]).*", re.M)


@pytest.mark.needs("zsh")
def test_the_readme_can_be_pasted(cluster):
    edits = "s|:8080|:$P|g; s|build/state|$D|; s|^deploy/local up|& --dir $D|"
    shell(f'cd "$ROOT" && tests/e2e/operations/readme_tour "{edits}" zsh -f -i')


def test_no_installation_line_has_a_comment_or_bare_brackets():
    lines = [line for page in PAGES for line in INSTALLS.findall(page.read_text())]
    assert len(lines) > 20
    for line in lines:
        unquoted = re.sub(r"'[^']*'|\"[^\"]*\"", "", line)
        assert not re.search(r"\s#|[\[?]", unquoted), line
