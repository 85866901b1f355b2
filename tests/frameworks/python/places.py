"""Where the tests of this folder find the examples and their packages."""
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
EXAMPLES = ROOT / "deploy/examples"
LIBRARY = ROOT / "app/clients/python"
DEBIAN_PYTHON = Path("/usr/bin/python3")
CONDA_PYTHON = ROOT / "build/frameworks/conda/bin/python"
