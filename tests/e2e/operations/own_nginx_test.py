#!/usr/bin/python3 -B
# test: own_nginx/the_page_serves_users_and_loses_no_write nodes=0 needs=namespaces
"""Runs own_nginx_test.sh in namespaces, whose mounts, ports and processes end with this script."""
import subprocess
from pathlib import Path

subprocess.run(["bash", Path(__file__).with_suffix(".sh")], check=True)
print("passed")
