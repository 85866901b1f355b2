"""One customer's life, which the application of every guide must pass.

A test is a `*_test.py` in a folder beside this one:

    from life import Adapter, live

    class Shop(Adapter):
        ...

    def test_the_life(cluster):
        live(Shop)

adapter.py has the interface, stage.py what an adapter may use, and story.py the cases.
"""

from .adapter import Adapter, Member, Unavailable
from .browser import Browser, Page
from .stage import CUSTOMER, Customer, Person, Stage, person
from .story import live

__all__ = [
    "CUSTOMER",
    "Adapter",
    "Browser",
    "Customer",
    "Member",
    "Page",
    "Person",
    "Stage",
    "Unavailable",
    "live",
    "person",
]
