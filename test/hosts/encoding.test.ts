import { decodeInventory, decodeText } from "../../hosts/encoding";
import { MAX_BYTES } from "../../hosts/limits";

const TEXT = "hosts: {a: {note: größer 漢字 😀}}\n";

it("keeps the byte order mark of an inventory, and drops that of another file", () => {
  expect(decodeInventory(Buffer.from(`\ufeff${TEXT}`))).toBe(`\ufeff${TEXT}`);
  expect(decodeText(Buffer.from(`\ufeff${TEXT}`))).toBe(TEXT);
  expect(decodeInventory(Buffer.alloc(0))).toBe("");
});

it.each([
  ["UTF-16 LE", Buffer.from(`\ufeff${TEXT}`, "utf16le")],
  ["UTF-16 BE", Buffer.from(`\ufeff${TEXT}`, "utf16le").swap16()],
  ["Latin-1", Buffer.from("note: caf\xe9", "latin1")],
])("refuses %s instead of replacing bytes", (_, bytes) => {
  expect(() => decodeInventory(bytes)).toThrow("is not UTF-8 text; save it as UTF-8");
});

it("leaves a text that is too long, and perhaps cut, to the size limit", () => {
  const cut = Buffer.concat([Buffer.alloc(MAX_BYTES + 3, "x"), Buffer.from([0xc3])]);
  expect(decodeInventory(cut)).toHaveLength(MAX_BYTES + 3);
});
