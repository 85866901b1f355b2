"""The project's settings, to which the test appends those of the guide."""
from os import environ

SECRET_KEY = "test"
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
INSTALLED_APPS = ["django.contrib.staticfiles", "shop"]
STATIC_ROOT = "static"
STATIC_URL = "/static/"
DATABASES = {"default": {
    "ENGINE": f"django.db.backends.{environ.get('ENGINE', 'sqlite3')}",
    "NAME": "shop_db",
    "TEST": {"MIGRATE": "NO_MIGRATIONS" not in environ},
}}
