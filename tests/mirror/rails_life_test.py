"""The scripted life in a Rails application, with the gem's migration."""
import pytest

from life import *  # noqa: F401, F403
from rails_test import install  # noqa: F401

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror", "rails"),
    pytest.mark.parametrize("language, database", [("rails", "mariadb")], scope="module"),
]
