"""Compares the code of docs/guides/spring.md with the example that it quotes."""
import re
from textwrap import indent

from spring_app import EXAMPLE, PAGE


def test_each_quotation_stands_in_the_example() -> None:
    pattern = r"^```(?:java|xml)\n(?://|<!--) (?!In )(\S+).*?\n(.*?)^```"
    quotations = re.findall(pattern, PAGE.read_text(), re.M | re.S)
    # Only the invitation is not from the example. Invitations.java has it.
    assert len(quotations) == len(re.findall(r"^```(?:java|xml)", PAGE.read_text(), re.M)) - 1
    for name, lines in quotations:
        text = (EXAMPLE / name).read_text()
        assert any(indent(lines, " " * depth) in text for depth in (0, 2, 4)), f"{name}:\n{lines}"
