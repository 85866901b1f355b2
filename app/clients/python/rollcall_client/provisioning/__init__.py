"""Accounts before the first sign-in, and their groups and profiles."""
