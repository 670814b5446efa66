import { applyPatch } from "diff";
import * as fc from "fast-check";
import { editDiff, lineDiff, textDiff } from "../../../components/shared/diff";

describe("lineDiff", () => {
  it.each([
    ["equal texts", "a\nb", "a\nb", ""],
    ["a changed line", "a\nb\nc", "a\nx\nc", "-b\n+x"],
    ["an added line", "a\nc", "a\nb\nc", "+b"],
    ["a removed line", "a\nb\nc", "a\nc", "-b"],
    ["nothing before", "", "a", "-\n+a"],
  ])("shows %s", (_name, is, want, expected) => {
    expect(lineDiff(is, want)).toBe(expected);
  });

  it("shortens a long diff", () => {
    expect(lineDiff("a\nb\nc", "x", 2)).toBe("-a\n-b\n… 2 more lines");
  });

  it("shows exactly the lines that differ in number", async () => {
    const lines = fc.array(fc.constantFrom("a", "b", "c"), { maxLength: 8 });
    await fc.assert(
      fc.property(lines, lines, (before, after) => {
        const diff = lineDiff(before.join("\n"), after.join("\n"), 1000).split("\n");
        const removed = diff.filter((line) => line.startsWith("-")).length;
        const added = diff.filter((line) => line.startsWith("+")).length;
        expect(added - removed).toBe(Math.max(1, after.length) - Math.max(1, before.length));
      }),
    );
  });
});

describe("textDiff", () => {
  it("is empty for equal texts", () => {
    expect(textDiff("f", "a\n", "a\n")).toBe("");
  });

  it("writes git's headers, also for an empty file", () => {
    expect(textDiff("./f", "", "a\n")).toBe("--- a/f\n+++ b/f\n@@ -0,0 +1,1 @@\n+a\n");
  });

  it("turns the first text into the second", async () => {
    const text = fc.string({ unit: fc.constantFrom("a\n", "b\n", "c"), maxLength: 20 });
    await fc.assert(
      fc.property(text, text, (before, after) => {
        expect(applyPatch(before, textDiff("f", before, after))).toBe(after);
      }),
    );
  });
});

describe("editDiff", () => {
  it("keeps a value that moves to another host in each host's own hunk", () => {
    const edits = [
      { host: "a", from: 3, to: 11, text: "" },
      { host: "b", from: 14, to: 14, text: "  ip: 1\n" },
    ];
    expect(editDiff("f", "a:\n  ip: 1\nb:\n", edits).split("\n")).toEqual([
      "--- f",
      "+++ f",
      "@@ -2,1 +1,0 @@ a",
      "-  ip: 1",
      "@@ -3,0 +3,1 @@ b",
      "+  ip: 1",
    ]);
  });
});
