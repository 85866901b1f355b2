"""Loads the data for the decisions in `rules/`, saves the results, and runs the callbacks."""
