"""Fetches what the rules ask for, and carries out what they decide."""
