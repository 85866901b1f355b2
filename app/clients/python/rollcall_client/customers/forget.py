"""Deletes all of a customer's data, in the library's tables and in Rollcall."""

from ..engine.engine import Engine, Transaction
from ..errors import ApiError
from ..http.api import path_of
from ..rules import Customer


def is_unknown(customer: Customer) -> bool:
    """Returns True if the customer's record is blank: never written, or deleted by `forget`."""
    return customer == Customer(customer.name)


def forget(engine: Engine, transaction: Transaction, close: bool) -> bool:
    """Deletes the customer's rows, and then its directory.

    The rows go first, because the webhook `directory.deleted` would otherwise deactivate the
    accounts. Returns False if the token is not allowed to delete the directory. With `close`, the
    directory is then closed instead.
    """
    path = f"{path_of(engine.customer)}?confirm={engine.customer}"
    with transaction(), engine.write() as writer:
        if writer.copy:
            writer.copy.forget()
        writer.store.delete_accounts()
        writer.store.delete_customer()
    try:
        engine.api.found("DELETE", path)
    except ApiError as error:
        if error.status != 403:
            raise
        if close:
            _close(engine)
        return False
    return True


def _close(engine: Engine) -> None:
    path = path_of(engine.customer)
    try:
        engine.api.request("POST", f"{path}/close", {})
    except ApiError as error:
        # A proxy or a server that lacks the route answers 404 too, and the directory stays open.
        if error.status != 404 or engine.api.found("GET", path):
            raise
