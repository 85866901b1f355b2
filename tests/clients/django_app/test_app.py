"""The cases that run under Django's test runner, with the store of the guide."""
import os
import re
import signal
from functools import partial
from io import StringIO
from pathlib import Path
from unittest.mock import Mock, patch
from uuid import UUID

from django.core import checks
from django.core.management import CommandError, call_command
from django.db import connection, connections
from django.db.models.signals import post_delete
from django.test import TransactionTestCase
from django.test.utils import CaptureQueriesContext
from rollcall_client import Members
from rollcall_client.django.models import RollcallAccount
from rollcall_client.testing import FakeServer
from shop import members as guide
from shop.models import Login, Membership

TABLES = [f"rollcall_{name}" for name in ("customers", "accounts", "items", "memberships")]
ORGS = [7, UUID(int=7)]
RELEASED = Path(os.environ["ROOT"], "tests/clients/released")


def query(sql):
    with connection.cursor() as cursor:
        cursor.execute(sql)
        return cursor.description and sorted(cursor.fetchall(), key=repr)


def rows():
    return [query(f"SELECT * FROM {table}") for table in TABLES]


def manage(*words):
    output = StringIO()
    call_command(*words, stdout=output, stderr=output)
    return output.getvalue()


def drop_tables():
    manage("migrate", "rollcall_client", "zero")
    for table in TABLES:
        query(f"DROP TABLE {table}")


class AppTest(TransactionTestCase):
    def setUp(self):
        """One login is a member of two customers, so their rows differ only in `customer`."""
        self.fake = FakeServer()
        self.logins = guide.Logins()
        self.logins.remove_member = Mock(wraps=self.logins.remove_member)
        self.logins.login = Mock(wraps=self.logins.login)
        self.failed = Mock(return_value=None)
        self.members = Members(**self.fake.options, **guide.store | {"logins": self.logins},
                               failed=self.failed, group=lambda *_: None)
        self.enterContext(patch.object(guide, "members", self.members))
        self.login = Login.objects.create(email="ann@maple.example", verified=True)
        for org in ORGS:
            Membership.objects.create(org=org, login=self.login)
            self.members.connect(connection, org, provider="okta")
            customer = self.fake.customer(org)
            self.ann = customer.join(email="ann@maple.example")
            for name in "Sales", "Staff":
                customer.add_group(name).add(self.ann)
            customer.go_live()
        self.deliver()

    def deliver(self):
        self.fake.deliver(partial(self.members.receive, connection))

    def assert_orgs(self, *orgs):
        self.assertCountEqual(Membership.objects.values_list("org", flat=True), map(str, orgs))

    def test_the_models_need_no_migration(self):
        self.assertEqual(manage("makemigrations", "--check"), "No changes detected\n")

    def test_a_dump_survives_a_flush_and_loads_twice(self):
        before = rows()
        self.assertTrue(all(before))
        manage("dumpdata", "-o", "dump.json")
        manage("flush", "--no-input")
        self.assertEqual(rows(), [[], [], [], []])
        for _ in range(2):
            manage("loaddata", "dump.json")
            self.assertEqual(rows(), before)
        self.ann.leave()
        self.deliver()
        self.assert_orgs(7)

    def test_a_deletion_spares_the_same_id_at_another_customer(self):
        def receiver(**_):
            pass

        post_delete.connect(receiver)
        self.addCleanup(post_delete.disconnect, receiver)
        account = RollcallAccount.objects.get(customer=7)
        for target in account, RollcallAccount.objects.filter(customer=7):
            target.delete()
            self.assertEqual(RollcallAccount.objects.get().customer, str(ORGS[1]))
            account.save()

    def test_migrate_adopts_the_released_rows(self):
        releases = [path.parent for path in RELEASED.glob("*/members.sql")]
        self.assertTrue(releases)
        for path in [one / name for one in releases for name in ("python.sql", "typescript.sql")]:
            drop_tables()
            dump = path.read_text().replace("public.", "")
            inserts = re.findall("^INSERT .*", dump, re.M)
            if connection.vendor == "postgresql":
                query(dump)
            else:
                self.members.migrate(connection)
                for insert in inserts:
                    query(insert)
            before = rows()
            self.assertEqual(sum(map(len, before)), len(inserts))
            self.assertIn("0001_initial... OK", manage("migrate"))
            self.assertEqual(rows(), before)

    def test_each_call_takes_an_integer_or_a_uuid(self):
        for org in ORGS:
            self.members.catch_up(connection, org)
            status = self.members.status(connection, org)
            self.assertEqual((status.state, status.checked), ("live", True))
            account = self.members.rollcall.get(connection, org, self.login.pk)
            self.assertEqual(account.customer, str(org))
            self.assertIn(str(org), self.members.customers(connection))
            self.members.disconnect(connection, org)
            self.assertNotIn(str(org), self.members.customers(connection))
            self.assertEqual(self.members.status(connection, org).state, "off")
            self.members.forget(connection, org)
        self.assertFalse(RollcallAccount.objects.exists())
        self.failed.assert_not_called()

    def test_an_heir_gets_a_new_login_once_the_old_one_loses_the_email(self):
        self.fake.customer(7).verify("maple.example")
        manage("rollcall_catch_up")
        leaver = self.fake.customer(7).join(email="bob@maple.example")
        self.deliver()
        old = Login.objects.get(email="bob@maple.example").pk
        leaver.leave()
        self.fake.customer(7).join(email="bob@maple.example")
        self.deliver()
        [heir] = self.members.status(connection, 7).waiting
        self.assertEqual(heir.former, str(old))
        Login.objects.filter(pk=old).update(email=f"{old}@former.invalid")
        manage("rollcall_catch_up")
        self.assertNotEqual(Membership.objects.get(login__email=heir.email).login_id, old)

    def test_the_command_fails_until_the_callback_works(self):
        self.ann.leave()
        self.logins.remove_member.side_effect = ZeroDivisionError
        self.deliver()
        for _ in range(2):
            with self.assertRaisesMessage(CommandError, f"ZeroDivisionError, for {ORGS[1]}"):
                manage("rollcall_catch_up")
        self.logins.remove_member.side_effect = None
        self.assertEqual(manage("rollcall_catch_up"), "")
        self.assert_orgs(7)

    def test_the_command_fails_without_the_tables(self):
        drop_tables()
        self.addCleanup(manage, "migrate")
        with self.assertRaisesMessage(CommandError, "Error, for all customers"):
            manage("rollcall_catch_up")

    def test_the_loop_outlasts_an_outage_and_ends_at_sigterm(self):
        def sleep(seconds):
            if not self.fake.down:
                signal.raise_signal(signal.SIGTERM)
            self.fake.down = False

        self.ann.leave()
        self.fake.down = True
        with patch("time.sleep", sleep):
            with self.assertRaisesMessage(CommandError, "Unavailable"):
                manage("rollcall_catch_up", "--every", "60")
            self.assert_orgs(7)
            self.assertEqual(manage("rollcall_catch_up", "--every", "60"), "")
        for seconds in "0", "-1", "nan", "inf":
            with self.assertRaisesMessage(CommandError, "positive"):
                manage("rollcall_catch_up", "--every", seconds)

    def test_changed_only_reads_if_nothing_differs(self):
        self.logins.login.reset_mock()
        self.ann.change(name="Ann Other")
        with CaptureQueriesContext(connection) as queries:
            self.deliver()
        self.logins.login.assert_called_once()
        verbs = {one["sql"].split()[0] for one in queries if "shop_" in one["sql"]}
        self.assertEqual(verbs, {"SELECT"})
        with self.assertNumQueries(1):
            self.logins.login(connection, "7", str(self.login.pk))

    def test_a_database_of_another_vendor_is_dumped_without_the_tables(self):
        drop_tables()
        self.addCleanup(manage, "migrate")
        with patch.object(connections["default"], "vendor", "mysql"):
            self.assertIn(self.login.email, manage("dumpdata"))
            self.assertIn(self.login.email, manage("dumpdata", "--all"))
            connection.creation.serialize_db_to_string()

    def test_tables_in_each_tenants_schema_are_reported(self):
        both = ["shop", "rollcall_client.django"]
        with self.settings(SHARED_APPS=both, TENANT_APPS=both):
            self.assertEqual([one.id for one in checks.run_checks()], ["rollcall_client.W004"])
        with self.settings(SHARED_APPS=both, TENANT_APPS=["shop"]):
            self.assertEqual(checks.run_checks(), [])

    def test_a_wrong_setting_is_reported(self):
        self.assertEqual(checks.run_checks(), [])
        for path, code in (None, "W001"), ("shop.none", "E001"), ("shop.members.owns", "E001"):
            with self.settings(ROLLCALL_MEMBERS=path):
                [problem] = checks.run_checks()
                self.assertEqual(problem.id, f"rollcall_client.{code}")
                with self.assertRaisesMessage(CommandError, problem.msg):
                    manage("rollcall_catch_up")
