"""Repeats tests of OpenLDAP against a domain controller. servers_test.py runs this file."""
from ldap_faults_test import *  # noqa: F401, F403
from ldap_samba import c, server, world  # noqa: F401
from managers_test import test_an_ldap_manager_is_followed  # noqa: F401
