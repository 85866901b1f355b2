"""What the tests of the frameworks share."""
import os
import sys
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
FOLDERS = {HERE} | {test.parent for test in HERE.glob("*/*_test.py")}

# A test imports the package `life`, and the modules of its own folder.
sys.path[:0] = sorted(map(str, FOLDERS))
pytest.register_assert_rewrite("life")
os.environ["DO_NOT_TRACK"] = "1"  # Some frameworks would otherwise report their use.
