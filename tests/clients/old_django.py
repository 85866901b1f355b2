"""Takes the step that the Django guide gives for Django 3.2, which Debian 12 has."""
import re
from importlib.metadata import version

CONSTRAINT = re.compile(r"    class Meta:.*\n.*UniqueConstraint\(Upper.*\n")
#: The tests' projects have no migration of their own, so the statement runs after `migrate`.
MIGRATION = """
from django.db import connection
from django.db.models.signals import post_migrate

def add_index(**_):
    if "shop_login" in connection.introspection.table_names():
        connection.cursor().execute({statement!r})

post_migrate.connect(add_index)
"""


def for_installed_django(page: str) -> str:
    """Returns a guide with the code that its reader would write for the installed Django."""
    if not CONSTRAINT.search(page) or not version("django").startswith("3."):
        return page
    [statement] = re.findall(r"`(CREATE UNIQUE INDEX .*?)`", page)
    migration = MIGRATION.format(statement=statement)
    return CONSTRAINT.sub(lambda _: migration, page)
