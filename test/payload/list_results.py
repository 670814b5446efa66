"""Runs the named unittest modules, and writes each test's result as JSON to file descriptor 3."""

import json
import os
import sys
import unittest


class Results(unittest.TestResult):
    def __init__(self):
        super().__init__()
        self.buffer = True
        self.names = []

    def startTest(self, test):
        super().startTest(test)
        self.names.append(test.id())

    def by_name(self):
        found = {name: {"failures": []} for name in self.names}

        def entry(test):
            # A subtest counts for its test. An error in setUpClass gets an entry of its own.
            return found.setdefault(getattr(test, "test_case", test).id(), {"failures": []})

        for test, reason in self.skipped:
            entry(test)["skipped"] = reason
        for test, trace in self.errors + self.failures:
            entry(test)["failures"].append(f"{test}\n{trace}")
        for test in self.unexpectedSuccesses:
            entry(test)["failures"].append("It was expected to fail.")
        return found


def main():
    # Processes that the tests start must not keep the pipe open.
    os.set_inheritable(3, False)
    sys.path[0] = os.getcwd()
    results = Results()
    unittest.defaultTestLoader.loadTestsFromNames(sys.argv[1:]).run(results)
    with open(3, "w") as output:
        json.dump(results.by_name(), output)


if __name__ == "__main__":
    main()
