"""Runs the wheel's AsyncRollcall against its fake."""
import asyncio
import sys
from collections.abc import Iterator
from functools import partial
from importlib import import_module
from pathlib import Path
from types import ModuleType

import pytest
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.pool import NullPool


@pytest.fixture
def library(monkeypatch: pytest.MonkeyPatch) -> Iterator[ModuleType]:
    """The wheel's package, although other tests of this process may import the checkout's."""
    def unload() -> dict[str, ModuleType]:
        names = [name for name in sys.modules if name.startswith("rollcall_client")]
        return {name: sys.modules.pop(name) for name in names}

    [wheel] = Path(__file__).resolve().parents[3].glob("build/clients/*.whl")
    monkeypatch.syspath_prepend(wheel)
    former = unload()
    assert Path(import_module("rollcall_client.testing").__file__).is_relative_to(wheel)
    yield import_module("rollcall_client")
    unload()
    sys.modules.update(former)


def test_a_leaver_is_signed_out(library: ModuleType) -> None:
    fake = library.testing.FakeServer()
    rollcall = library.AsyncRollcall(**fake.options, tickets=True, create=lambda db, account: 1)
    engine = create_async_engine("sqlite+aiosqlite://", poolclass=NullPool)

    async def play() -> None:
        async with AsyncSession(engine) as db, db.begin():
            await rollcall.migrate(db)
            await rollcall.connect(db, "acme", **fake.sign_in)
            ann = fake.customer("acme").join(email="ann@acme.example")
            account = await rollcall.admit(db, "acme", ann.claims)
            ann.leave()

            receive = partial(rollcall.receive, db)
            with pytest.raises(TypeError, match="deliver_async"):
                fake.deliver(receive)
            assert await rollcall.valid(db, account.ticket)
            await fake.deliver_async(receive)
            assert await rollcall.valid(db, account.ticket) is None

    asyncio.run(play())
