"""The app for Django's INSTALLED_APPS: the tables, a system check, and the job's command.

Django ships no types, so each module here tells mypy to accept its imports and base classes.
"""
