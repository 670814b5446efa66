import { applyChanges } from "../../cli/shared/fileEdits/change";
import { readInventoryText } from "../../cli/shared/fileEdits/inventoryText";

it("applies changes in any order at their offsets in the original text", () => {
  const changes = [
    { from: 4, to: 6, text: "" },
    { from: 0, to: 1, text: "AAA" },
    { from: 3, to: 3, text: "1" },
    { from: 3, to: 3, text: "2" },
  ];
  expect(applyChanges("abcdefg", changes)).toBe("AAAbc21dg");
});

it.each([
  ["hosts:\n  a: { x: 1 }\n  b: { x: 1 }\n", true],
  ["base: &b { x: 1 }\nhosts:\n  a: { <<: *b, x: 2 }\n", true],
  ["hosts:\n  a: { x: 1 }\n  'a': { x: 2 }\n", false],
  ["hosts:\n  a: { x: 1, x: 2 }\n", false],
  ["hosts:\n  a: { x: 1\n", false],
])("reads %j for editing: %p", (text, isRead) => {
  expect(readInventoryText(text) !== undefined).toBe(isRead);
});
