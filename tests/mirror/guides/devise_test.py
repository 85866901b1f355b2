"""The store of docs/guides/rails.md among Devise's links and cookies, and Rails 8's defaults."""
import subprocess
from pathlib import Path

import pytest

from job import ROOT, guide_block

pytestmark = [pytest.mark.slow, pytest.mark.needs("mirror", "rails")]


def test_the_cases_pass(tmp_path: Path) -> None:
    store = guide_block("# shop.rb").replace("password_digest", "encrypted_password")
    (tmp_path / "shop.rb").write_text(store)
    subprocess.run(["ruby", "-I", ROOT / "app/clients/ruby/lib", "-I", tmp_path,
                    ROOT / "tests/mirror/devise_cases.rb"], check=True)


def test_the_guide_fits_the_defaults_of_rails_8(tmp_path: Path) -> None:
    start = "  def end_credentials(_org, id)\n"
    store = guide_block("# shop.rb").replace(start, start + guide_block("# In end_credentials"))
    (tmp_path / "shop.rb").write_text(store)
    (tmp_path / "button.erb").write_text(guide_block("<%# In your settings page"))
    subprocess.run(["ruby", "-I", ROOT / "app/clients/ruby/lib", "-I", tmp_path,
                    ROOT / "tests/mirror/rails_defaults_cases.rb"], cwd=tmp_path, check=True)
