"""The entry point that keeps a table of members, and leaves the sign-in alone."""
