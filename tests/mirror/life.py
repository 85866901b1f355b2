#!/usr/bin/python3 -B
# test: mirror/life_in_go_on_postgresql needs=mirror clusters=2 go postgresql
# test: mirror/life_in_go_on_mariadb needs=mirror clusters=2 go mariadb
# test: mirror/life_in_ruby_on_postgresql needs=mirror clusters=2 ruby postgresql
# test: mirror/life_in_ruby_on_mariadb needs=mirror clusters=2 ruby mariadb
# test: mirror/life_in_php_on_postgresql needs=mirror clusters=2 php postgresql
# test: mirror/life_in_php_on_mariadb needs=mirror clusters=2 php mariadb
"""The scripted life of the mirror. Each case of the three chapters gets a new customer."""
import sys

import everyday
import faults
import restores
from customer import application
from harness import passes, report


def cases_in(chapter):
    return [case for name, case in vars(chapter).items()
            if getattr(case, "__module__", None) == chapter.__name__ and not name.startswith("_")]


with application(*sys.argv[1:]) as new_customer:
    report([passes(case, lambda: [new_customer()])
            for chapter in (everyday, faults, restores) for case in cases_in(chapter)])
