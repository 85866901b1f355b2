"""Requests to Rollcall, the parsing of JSON, and the signature of a webhook."""
