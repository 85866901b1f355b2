"""Stories in which customers share logins. `../memberships.py` tells them."""
