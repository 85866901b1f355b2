"""The application of the last release's guide for Go runs on today's module, without `Report`."""
import pytest

from go_guide_test import test_the_guide_works_in_go  # noqa: F401
from last_release import with_the_last_guides

pytestmark = [
    pytest.mark.group("mirror/the_go_guide_of_the_last_release_runs_unchanged"),
    *with_the_last_guides(),
]
