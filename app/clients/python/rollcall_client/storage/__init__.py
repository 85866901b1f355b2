"""The library's tables in the application's PostgreSQL or SQLite."""
