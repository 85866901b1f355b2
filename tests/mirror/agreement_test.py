"""All mirrors make the same plan from the same random facts: MIRROR_FACTS of them, by SEED.

In a copy of the packages, Ruby's plans replace mirror/cases.json. Each language's own test of the
cases must then pass.
"""
import json
import os
import re
import shlex
import shutil
import subprocess
from random import Random

import pytest

from job import CLIENTS, GO_VARIABLES, ROOT
from random_facts import draw_facts

pytestmark = [pytest.mark.slow, pytest.mark.needs("mirror")]

COUNT = int(os.environ.get("MIRROR_FACTS", 2000))
#: Each command reads cases.json, names the cases that differ, and prints "N of M cases agree".
COMMANDS = {
    "go": "go test -v -run ^TestCases$",
    "java": f"env JAVA_TARGET=target {shlex.quote(str(ROOT))}/app/clients/maven -q "
            "test -Dtest=CasesTest -DargLine=-XX:TieredStopAtLevel=1",
    "php": "php -d memory_limit=1G tests/without_phpunit.php",
}
#: Prints each case's plan with the helpers of Ruby's test, whose own run `exit!` skips.
RUBY_PLANS = """
require './ruby/test/cases_test'
helpers = CasesTest.new('plans')
JSON.load_file('drawn.json', symbolize_names: true).each do |one|
  facts = helpers.send(:facts_from, **one[:facts])
  plan = Rollcall.decide(facts)
  puts JSON.generate(expect: helpers.send(:shorten, plan), outdated: Rollcall.outdated(facts, plan),
                     lacking_keys: facts.leavers_lacking_keys.map(&:id))
end
$stdout.flush
exit!(true)
"""


def _run(language, folder, cases):
    (folder / "mirror/cases.json").write_text(json.dumps(cases))
    command = shlex.split(COMMANDS[language])
    return subprocess.run(command, cwd=folder / language, env=os.environ | GO_VARIABLES,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8")


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    copy = tmp_path_factory.mktemp("agreement")
    for name in "go", "java", "mirror", "php", "ruby":
        shutil.copytree(ROOT / CLIENTS / name, copy / name)
    return copy


@pytest.fixture(scope="module")
def cases(folder):
    seed = int(os.environ.get("SEED", 1))
    random = Random(seed)
    drawn = [{"name": f"seed {seed}, case {number}", "facts": draw_facts(random)}
             for number in range(COUNT)]
    (folder / "drawn.json").write_text(json.dumps(drawn))
    output = subprocess.check_output(["ruby", "-e", RUBY_PLANS], cwd=folder, encoding="utf-8")
    results = output.splitlines()
    assert len(results) == COUNT, output[-2000:]
    for case, result in zip(drawn, results):
        case.update(json.loads(result))
    return drawn


def _kinds_of_results(cases):
    actions = {step["action"] for case in cases for step in case["expect"]["steps"]}
    return actions | {field for case in cases for field, value in case["expect"].items() if value}


def test_the_random_facts_reach_each_action_and_field_of_the_written_cases(cases):
    written = json.loads((ROOT / CLIENTS / "mirror/cases.json").read_text())
    assert _kinds_of_results(cases) >= _kinds_of_results(written)
    assert any(case["outdated"] for case in cases)
    assert any(case["lacking_keys"] for case in cases)
    assert any("tie" in step for case in cases for step in case["expect"]["steps"])


@pytest.mark.parametrize("language", ["go", "php"])
def test_the_plans_equal_those_of_ruby(folder, cases, language):
    result = _run(language, folder, cases)
    if first := re.search(r"case (\d+): .*", result.stdout):
        pytest.fail(f"{language}, {first[0]}\nRuby's case: {json.dumps(cases[int(first[1])])}")
    assert result.returncode == 0, result.stdout[-2000:]
    assert f"{COUNT} of {COUNT} cases agree" in result.stdout


@pytest.mark.needs("java")
def test_the_plans_of_java_equal_those_of_ruby(folder, cases):
    test_the_plans_equal_those_of_ruby(folder, cases, "java")
