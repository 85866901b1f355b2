"""The Django app, with the tables, system checks and the command `rollcall_catch_up`.

Django ships no types, so each module here tells mypy to accept its imports and base classes.
"""
