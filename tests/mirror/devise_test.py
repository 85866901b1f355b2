"""The store of docs/guides/rails.md among Devise's links and cookies."""
import subprocess
from pathlib import Path

import pytest

from job import ROOT, guide_block

pytestmark = [pytest.mark.group("mirror/the_store_ends_devises_links"),
              pytest.mark.needs("mirror", "rails")]


def test_the_cases_pass(tmp_path: Path) -> None:
    store = guide_block("# shop.rb").replace("password_digest", "encrypted_password")
    (tmp_path / "shop.rb").write_text(store)
    subprocess.run(["ruby", "-I", ROOT / "app/clients/ruby/lib", "-I", tmp_path,
                    ROOT / "tests/mirror/devise_cases.rb"], check=True)
