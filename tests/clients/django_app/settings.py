"""The project's settings, to which the test appends those of the guide."""
from os import environ

SECRET_KEY = "test"
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
INSTALLED_APPS = ["django.contrib.staticfiles", "shop"]
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
STATIC_ROOT = "static"
STATIC_URL = "/static/"
DATABASES = {"default": {
    "ENGINE": f"django.db.backends.{environ.get('ENGINE', 'sqlite3')}",
    "NAME": "shop_db",
    "TEST": {"MIGRATE": "NO_MIGRATIONS" not in environ},
}}
if "SECOND_DATABASE" in environ:
    DATABASES["second"] = DATABASES["default"] | {
        "NAME": "second_db",
        "ATOMIC_REQUESTS": True,
        "OPTIONS": {"pool": True},
    }
