"""The rules of the option `logins`, which make the three callbacks from a `LoginStore`."""
