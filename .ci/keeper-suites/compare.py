"""Compares JUnit reports: compare.py DIRECTORY SUITE...

Fails if a test passes against ZooKeeper and not against the keeper, unless exceptions.txt lists it.
"""

import pathlib
import re
import sys
from xml.etree import ElementTree


def outcomes(directory):
    """The problem of each test that was not skipped; None if it has passed."""
    found = {}
    for report in directory.glob("*.xml"):
        for case in ElementTree.parse(report).iter("testcase"):
            if case.find("skipped") is None:
                problems = case.findall("failure") + case.findall("error")
                name = case.get("classname").split(".")[-1] + "." + case.get("name")
                found[name] = (problems[0].get("message") or problems[0].get("type")) if problems else None
    return found


lines = pathlib.Path(__file__).with_name("exceptions.txt").read_text().splitlines()
exceptions = {line.split()[0] for line in lines if line and not line.startswith("#")}
unexpected = False
for suite in sys.argv[2:]:
    zookeeper = outcomes(pathlib.Path(sys.argv[1], f"{suite}-zookeeper"))
    keeper = outcomes(pathlib.Path(sys.argv[1], f"{suite}-keeper"))
    passed = sorted(name for name, problem in zookeeper.items() if problem is None)
    failed = {name: keeper.get(name, "did not run") for name in passed if keeper.get(name, "") is not None}
    print(f"{suite}: {len(passed)} of {len(zookeeper)} tests pass against ZooKeeper,"
          f" and {len(passed) - len(failed)} of those against the keeper")
    unexpected |= not passed
    for name, problem in failed.items():
        listed = re.split(r"[({\[]", name)[0] in exceptions
        unexpected |= not listed
        print(f"  {'listed' if listed else 'UNEXPECTED'}: {name}: {problem[:160]!r}")
sys.exit(unexpected)
