"""The application of the last release's guide for Rails runs unchanged on today's gem."""
import pytest

from last_release import with_the_last_guides
from rails_test import (  # noqa: F401
    install,
    test_the_guides_job_caches_an_overtaken_status_without_an_alarm,
    test_the_guides_job_removes_leavers_and_raises_if_one_stays,
    test_the_guides_job_skips_a_customer_until_its_job_begins,
    test_the_guides_route_answers_a_refusal_with_its_message,
    test_the_guides_test_and_a_whole_run_pass_in_a_transaction,
)

pytestmark = [
    pytest.mark.needs("rails"),
    pytest.mark.parametrize("language, database", [("rails", "postgresql")], scope="module"),
    *with_the_last_guides(),
]
