"""The rules of the option `logins`, which make the engine's callbacks from a `LoginStore`."""
