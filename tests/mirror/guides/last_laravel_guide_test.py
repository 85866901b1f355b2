"""The application of the last release's guide for Laravel runs unchanged on today's package."""
import pytest

from laravel_test import (  # noqa: F401
    install,
    test_four_jobs_serve_each_customer_once,
    test_phpunit_passes_in_a_transaction,
    test_the_scheduler_serves_a_customer_although_another_fails,
    test_the_store_ends_laravels_sessions_and_tokens,
)
from last_release import with_the_last_guides

pytestmark = [
    pytest.mark.parametrize("language, database", [("laravel", "postgresql")], scope="module"),
    *with_the_last_guides(),
]
