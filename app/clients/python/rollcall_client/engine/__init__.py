"""Fetches the data that the rules need, stores their results, and runs the callbacks."""
