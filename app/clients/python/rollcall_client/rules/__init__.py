"""The rules of docs/reference/accounts.md, as one pure function.

Nothing in this package uses the database, the network or a clock.
"""

from .decide import decide
from .records import Account, Customer

__all__ = ["Account", "Customer", "decide"]
