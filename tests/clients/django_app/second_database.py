"""The cases of a project with two databases in PostgreSQL."""
import signal
from typing import Any
from unittest.mock import patch

from django.db import OperationalError, connections
from django.test import TransactionTestCase, override_settings
from django.urls import clear_url_caches, path
from rollcall_client import Members
from rollcall_client.testing import FakeServer
from shop import members as guide
from shop.models import Membership
from test_app import TABLES, manage, query

urlpatterns: list[Any] = []


class Router:
    """Sends these apps to the second database, and admits no others there."""

    def __init__(self, *apps: str) -> None:
        self.apps = apps

    def db_for_write(self, model: Any, **_: object) -> str | None:
        return "second" if model._meta.app_label in self.apps else None

    db_for_read = db_for_write

    def allow_migrate(self, db: str, app_label: str, **_: object) -> bool:
        return db == "default" or app_label in self.apps


@override_settings(ROOT_URLCONF=__name__)
class SecondDatabaseTest(TransactionTestCase):
    databases = {"default", "second"}

    def start(self, database: str, *routed_apps: str) -> None:
        """Connects a customer in this database, with the member Ann."""
        self.enterContext(self.settings(DATABASE_ROUTERS=[Router(*routed_apps)]))
        self.fake = FakeServer()
        members = Members(**self.fake.options, **guide.store)
        self.enterContext(patch.object(guide, "members", members))
        urlpatterns[:] = [path("webhook", members.django_webhook)]
        clear_url_caches()
        members.connect(connections[database], "maple", provider="okta")
        self.fake.customer("maple").go_live()
        self.fake.customer("maple").verify("maple.example")
        members.catch_up(connections[database], "maple")
        self.ann = self.fake.customer("maple").join(email="ann@maple.example")
        self.fake.deliver(lambda *webhook: members.receive(connections[database], *webhook))
        self.assertEqual(Membership.objects.count(), 1)

    def post(self, body: bytes, headers: dict[str, str]) -> None:
        meta = {f"HTTP_{name.upper().replace('-', '_')}": text for name, text in headers.items()}
        response = self.client.post("/webhook", body, "application/json", **meta)
        self.assertEqual(response.status_code, 204)

    def test_the_view_asks_the_router_and_runs_outside_a_transaction(self) -> None:
        def receive(db: Any, *webhook: Any) -> None:
            self.assertFalse(db.in_atomic_block)
            Members.receive(guide.members, db, *webhook)

        self.start("second", "shop", "rollcall_client")
        self.ann.leave()
        with patch.object(guide.members, "receive", receive):
            self.fake.deliver(self.post)
        self.assertFalse(Membership.objects.exists())

    def test_the_command_asks_the_router(self) -> None:
        self.start("second", "shop", "rollcall_client")
        self.ann.leave()
        self.assertEqual(manage("rollcall_catch_up"), "")
        self.assertFalse(Membership.objects.exists())

    def test_the_command_warns_of_a_customer_that_it_does_not_serve(self) -> None:
        self.start("second", "shop")
        self.ann.leave()
        self.fake.deliver(self.post)
        self.assertRegex(manage("rollcall_catch_up"), '"second" has .* maple.*--database')
        for database in "default", "second":
            self.assertEqual(manage("rollcall_catch_up", "--database", database), "")
        self.assertFalse(Membership.objects.exists())
        guide.members.disconnect(connections["second"], "maple")
        self.assertEqual(manage("rollcall_catch_up"), "")

    def test_customers_in_the_default_database_are_served_despite_the_router(self) -> None:
        self.start("default", "rollcall_client")
        self.fake.customer("maple").join(email="bob@maple.example")
        self.fake.deliver(self.post)
        self.ann.leave()
        self.assertIn('"default" has', manage("rollcall_catch_up"))
        self.assertEqual(Membership.objects.get().login.email, "bob@maple.example")

    def test_a_disconnected_customer_in_the_default_database_keeps_its_webhooks(self) -> None:
        self.start("default", "rollcall_client")
        guide.members.disconnect(connections["default"], "maple")
        self.fake.customer("maple").join(email="bob@maple.example")
        self.fake.deliver(self.post)
        self.assertTrue(query("SELECT 1 FROM rollcall_items WHERE data ~ 'bob@'"))

    def test_a_connected_customer_outweighs_a_disconnected_one(self) -> None:
        self.start("default", "rollcall_client")
        guide.members.connect(connections["second"], "oak", provider="okta")
        guide.members.disconnect(connections["second"], "oak")
        self.ann.leave()
        self.fake.deliver(self.post)
        self.assertFalse(Membership.objects.exists())

    def test_the_default_database_serves_if_only_it_has_the_tables(self) -> None:
        self.start("default", "rollcall_client")
        guide.members.forget(connections["default"], "maple")
        with connections["second"].cursor() as cursor:
            cursor.execute(f"DROP TABLE {', '.join(TABLES)}")
        self.addCleanup(guide.members.migrate, connections["second"])
        self.assertEqual(manage("rollcall_catch_up"), "")

    def test_an_unsigned_request_reads_no_database(self) -> None:
        self.start("second", "shop", "rollcall_client")
        with self.assertNumQueries(0, using="second"):
            response = self.client.post("/webhook", b"{}", "application/json")
        self.assertEqual(response.status_code, 401)

    def test_an_unrelated_database_may_be_down(self) -> None:
        self.start("default")
        self.ann.leave()
        with patch.object(connections["second"], "cursor", side_effect=OperationalError):
            self.assertEqual(manage("rollcall_catch_up"), "")
        self.assertFalse(Membership.objects.exists())

    def test_migrate_creates_the_tables_once_the_router_admits_them(self) -> None:
        second = connections["second"]
        manage("migrate", "rollcall_client", "zero", "--database", "second")
        with second.cursor() as cursor:
            cursor.execute(f"DROP TABLE {', '.join(TABLES)}")
        self.addCleanup(guide.members.migrate, second)
        for app, expected in ("shop", []), ("rollcall_client", TABLES):
            with self.settings(DATABASE_ROUTERS=[Router(app)]):
                manage("migrate", "--database", "second")
            self.assertCountEqual(set(TABLES) & set(second.introspection.table_names()), expected)

    def test_the_loop_loses_no_run_when_the_database_ends_its_sessions(self) -> None:
        """With the newest Django, the second database has a pool."""
        def sleep(seconds: float) -> None:
            if sleeping.call_count > 1:
                signal.raise_signal(signal.SIGTERM)
            self.ann.leave()
            query("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity "
                  "WHERE datname = 'test_second_db'")

        self.start("second", "shop", "rollcall_client")
        with patch("time.sleep", side_effect=sleep) as sleeping:
            manage("rollcall_catch_up", "--every", "60", "--database", "second")
        self.assertFalse(Membership.objects.exists())
