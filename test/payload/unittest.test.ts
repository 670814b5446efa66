import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runPythonTests } from "./unittest";

function resultsOf(text: string) {
  const folder = mkdtempSync(join(tmpdir(), "unittest-"));
  writeFileSync(join(folder, "test_a.py"), text);
  try {
    return runPythonTests(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

it("reports each Python test by itself", () => {
  const results = resultsOf(`import unittest
class A(unittest.TestCase):
    def test_passes(self): print("noise")
    def test_fails(self): self.assertEqual(1, 2)
    def test_skips(self): self.skipTest("needs a GPU")
    def test_parts(self):
        for number in (1, 2):
            with self.subTest(number): self.assertEqual(number, 1)
class B(unittest.TestCase):
    @classmethod
    def setUpClass(cls): raise OSError("no disk")
    def test_never(self): pass
`);
  expect(results).toEqual({
    "test_a.A.test_passes": { failures: [] },
    "test_a.A.test_fails": { failures: [expect.stringContaining("1 != 2")] },
    "test_a.A.test_skips": { failures: [], skipped: "needs a GPU" },
    "test_a.A.test_parts": { failures: [expect.stringContaining("2 != 1")] },
    "setUpClass (test_a.B)": { failures: [expect.stringContaining("no disk")] },
  });
});

it("fails for a module that cannot be imported", () => {
  expect(Object.values(resultsOf("import not_there"))).toEqual([
    { failures: [expect.stringContaining("not_there")] },
  ]);
});

it.each(["import os; os._exit(0)", "", "def ("])("fails if there are no results: %j", (text) => {
  expect(() => resultsOf(text)).toThrow("gave no results");
});
