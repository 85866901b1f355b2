"""The errors that an application catches. They can be pickled, for use in process pools."""

from typing import Any

REFUSALS = {
    "inactive": "your company has deactivated you",
    "no_user": "your company has not assigned you",
    "no_account": "you have no account",
    "closed": "your account is closed",
    "unconfirmed": "your company's provider must send you again",
    "no_claim": "your sign-in has no claim with your key",
    "other_issuer": "your company uses another provider",
    "ambiguous": "several people have your address",
    "no_directory": "your company is no longer connected",
    "declined": "the application has not created an account for you",
    "exists": "another account has your email",
}


class Refused(Exception):
    """The person may not sign in. Show the message to the person.

    Attributes:
        reason: The cause, as a code for programs.
        detail: Why a sign-in found no account, or None. It is "newcomer" if the person is new, or
            "untrusted_address" if the email is missing or cannot be trusted.
    """

    def __init__(self, reason: str, detail: str | None = None) -> None:
        super().__init__(f"You have no access, because {REFUSALS[reason]}. Ask your administrator.")
        self.reason = reason
        self.detail = detail

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.reason,), vars(self)


class Unavailable(Exception):
    """Rollcall gave no usable answer, or the wait for the customer's database lock timed out.

    The person may try again.
    """


class ApiError(Exception):
    """Rollcall refused the request itself, for example because of its token.

    Attributes:
        status: The HTTP status of the response.
        problem: The body of the response, in the format of RFC 9457.
    """

    def __init__(self, status: int, problem: dict[str, Any]) -> None:
        super().__init__(f"Rollcall answered {status}: {problem.get('detail')}")
        self.status = status
        self.problem = problem

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.status, self.problem), vars(self)


class ConnectRefused(ValueError):
    """`connect` cannot connect the customer safely. The message says what your staff must do."""


class BadSignature(Exception):
    """The webhook's signature is wrong, or older than five minutes."""
