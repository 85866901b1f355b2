"""The scripted life in a Rails application, with the gem's migration."""
import pytest

from life import *  # noqa: F401, F403
from rails_test import install  # noqa: F401
from shop import DATABASES, pairs

pytestmark = [
    pytest.mark.needs("mirror", "rails"),
    pytest.mark.cluster(second=True),
    pytest.mark.parametrize("language, database", pairs(["rails"], DATABASES), scope="module"),
]
