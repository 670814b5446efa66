import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { atomicWrite } from "../../../components/shared/atomicWrite";

let folder: string;
let file: string;
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), "atomic-"));
  file = join(folder, "file");
});
afterEach(() => fs.rmSync(folder, { recursive: true }));

test("a reader that has opened the old file still gets all of it", () => {
  fs.writeFileSync(file, "old");
  const reader = fs.openSync(file, "r");
  atomicWrite(file, "new", { mode: 0o600 });
  expect([fs.readFileSync(reader, "utf8"), fs.readFileSync(file, "utf8")]).toEqual(["old", "new"]);
  fs.closeSync(reader);
  expect(fs.statSync(file).mode & 0o777).toBe(0o600);
});

test("an exclusive write keeps an existing file", () => {
  atomicWrite(file, "first", { exclusive: true });
  expect(() => atomicWrite(file, "second", { exclusive: true })).toThrow("EEXIST");
  expect(fs.readFileSync(file, "utf8")).toBe("first");
  expect(fs.readdirSync(folder)).toEqual(["file"]);
});

test("a write that fails leaves no temporary file", () => {
  fs.mkdirSync(file);
  expect(() => atomicWrite(file, "text")).toThrow("EISDIR");
  expect(fs.readdirSync(folder)).toEqual(["file"]);
});
