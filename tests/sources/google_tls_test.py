"""The connector reads the mock of Google over TLS, as it reads the real service."""
import pytest

import google_test


@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_a_workspace_is_copied_after_its_proof() -> None:
    with google_test.connected_mock(tls=True) as mock:
        customer = google_test.Customer(mock)
        google_test.test_a_workspace_is_copied_after_its_proof(customer, customer.workspace)
