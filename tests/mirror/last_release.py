"""The last release is the only one that tests run."""
import pytest

from needs import LAST_RELEASE


def with_the_last_guides() -> list:
    """Returns the marks for tests whose applications come from the last release's guides."""
    return [pytest.mark.slow, pytest.mark.needs("mirror", "last_release"),
            pytest.mark.cluster(RELEASE=LAST_RELEASE)]
