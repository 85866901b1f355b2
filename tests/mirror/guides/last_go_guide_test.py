"""The application of the last release's guide for Go runs unchanged on today's module."""
from go_guide_test import test_the_guide_works_in_go  # noqa: F401
from last_release import with_the_last_guides

pytestmark = [*with_the_last_guides()]
