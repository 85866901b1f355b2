"""Runs the guide's members.py. express_host.js is the same in JavaScript."""
import logging
from dataclasses import asdict
from typing import Any

import django
from django.conf import settings
from django.db import connection


class DjangoHost(logging.Handler):
    def __init__(self, source: str) -> None:
        super().__init__(logging.ERROR)
        database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}
        settings.configure(DATABASES={"default": database}, INSTALLED_APPS=[__package__])
        django.setup()
        logging.getLogger("rollcall_client").addHandler(self)
        module = {"__package__": __package__}
        exec(source, module)
        self.members = module["members"]
        self.errors: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        self.errors.append(self.format(record))

    def __call__(self, *command: Any) -> tuple[Any, list[str]]:
        """Returns the command's value, and the logged errors."""
        self.errors = []
        match command:
            case "connect", org, options:
                value = self.members.connect(connection, org, **options)
            case "receive", body, headers:
                value = self.members.receive(connection, body.encode(), headers)
            case "status", org:
                value = asdict(self.members.status(connection, org))
            case name, *parameters:
                value = getattr(self.members, name)(connection, *parameters)
        return value, self.errors
