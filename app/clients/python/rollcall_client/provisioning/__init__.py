"""Keeps a local copy of each directory, from which accounts, teams and profiles are made."""
