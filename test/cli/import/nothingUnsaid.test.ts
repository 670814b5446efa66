/** An import names what it merges, and refuses what is too large. */

import { chmodSync, lstatSync, readFileSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { runImport } from "../../../cli/import/run";
import { importFile, importText } from "../../../cli/shared/importers/importFile";
import { useFolders } from "./files";

const folderWith = useFolders();
const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join("");

it.each([
  ["gate:31022\ngate:31057\n", "gate port 31057 (merged with another entry named gate"],
  ["all:\n  hosts:\n    gate:31022:\n    gate:31057:\n", "gate port 31057 (merged"],
  ["a ansible_host=192.0.2.1\na ansible_host=192.0.2.2\n", "192.0.2.1 (merged"],
  ["all:\n  hosts:\n    a: {ansible_host: 192.0.2.1}\n    a:\n", "the earlier entry a (its key"],
  ["Host a\n HostName 192.0.2.1\nHost a\n HostName 192.0.2.2\n", "192.0.2.2 (an earlier block"],
  ["Host a\n Port 31022\nHost a\n Port 31057\n", "a port 31057 (an earlier block"],
])("names the machine that %j loses", (text, remark) => {
  const { hosts, ignored } = importText(text, "-");
  expect([hosts.length, ignored]).toEqual([1, [expect.stringContaining(remark)]]);
});

it.each([
  "[a]\ngate:31022\n[b]\ngate\n[c]\ngate:31022\n",
  "Host gate\n Port 31022\nHost gate *\n Port 22\n",
])("has no remark on %j, which names one machine several times", (text) => {
  expect(importText(text, "-")).toMatchObject({ hosts: [{ ssh_port: 31022 }], ignored: [] });
});

it("refuses a file that is too large, instead of reading its beginning", () => {
  const folder = folderWith({ "hosts.ini": `a\n#${"é".repeat(2_500_000)}\nb\n` });
  expect(() => importFile(join(folder, "hosts.ini"))).toThrow("it has more than 5 MB");
});

it.each([
  [lines(200, (index) => `r${index}-[0:9990]`), "more than 10000 hosts"],
  [lines(200, () => "r-[0:9990]"), "more than 200000 entries"],
  [lines(10_001, (index) => `Host h${index}`), "more than 10000 hosts"],
])("refuses too many hosts (%#)", (text, reason) => {
  expect(() => importText(text, "-")).toThrow(reason);
});

it("leaves out a template that expands without end", () => {
  const variables = lines(9, (index) => `v${index + 1}=${`{{v${index}}}`.repeat(9)}`);
  const { ignored } = importText(`[g]\nh1\n[g:vars]\nansible_host={{v9}}\nv0=\n${variables}`, "-");
  expect(ignored).toContain("ansible_host (a template)");
});

it("keeps the link and the mode of a file that it replaces", () => {
  const folder = folderWith({ "hosts.ini": "gpu-1\n", "shared.yaml": "old" });
  const [link, target] = [join(folder, "link.yaml"), join(folder, "shared.yaml")];
  chmodSync(target, 0o640);
  symlinkSync(target, link);
  runImport(join(folder, "hosts.ini"), { output: link, force: true });
  expect(readFileSync(target, "utf8")).toContain("gpu-1");
  expect([lstatSync(link).isSymbolicLink(), statSync(target).mode & 0o777]).toEqual([true, 0o640]);
});
