"""released_server_test.py runs this case against a server that takes no reports."""
import pytest

from company import Gateway
from scim import same

pytestmark = [
    pytest.mark.group("database/without_reports_in_{language}"),
    pytest.mark.needs("clients"),
    pytest.mark.application(members=True),
]


def test_leavers_are_removed_and_the_directory_is_not_listed(company):
    gateway = Gateway(report=True)
    company.app = gateway.app
    ann, _ = company.begin("ann", "bob")
    company.deactivate(ann)
    same(company.run_timer(), ["bob"])
    same(gateway.paths.count(f"{company.root}/report"), 1)
    assert not [path for path in gateway.paths if "/access-list" in path]
    company.call("disconnect")
    company.reports(state="off")
