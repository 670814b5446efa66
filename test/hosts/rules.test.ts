/** One fixture per finding code: its header lists all findings, and the result for every host. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { CODES, type FindingCode } from "../../hosts/codes";
import { loadInventory } from "../../hosts/inventory";
import { MAX_BYTES } from "../../hosts/limits";
import { type PlanOptions } from "../../hosts/plan/planFleet";
import { describeInventory, expectedOf } from "./support/describe";

const DIRECTORY = join(__dirname, "rules");
const FILES = readdirSync(DIRECTORY).sort();
/** Too large for the repository; generated below. */
const GENERATED: readonly FindingCode[] = ["file-too-large"];
/** Not about the inventory; test/cli/init.slow.test.ts and stackFile.test.ts show them. */
const OF_STACKS: readonly FindingCode[] = ["setting-outside-config", "variable-converted"];

/** Rules about tunnels and devices apply only if these are enabled. */
const optionsOf = (file: string): PlanOptions => {
  if (file.startsWith("device-")) return { tailnet: true };
  return file.startsWith("tunnel-")
    ? { tunnels: { zone: "example.com", hostname: "{node}.{zone}", entry: "p2p" } }
    : {};
};

const read = (file: string): string => readFileSync(join(DIRECTORY, file), "utf8");

describe("rules", () => {
  it("have one fixture each, and every fixture but the clean one has a rule", () => {
    const shown = FILES.map((file) => file.replace(/\.yaml$/, "")).filter(
      (name) => name !== "clean",
    );
    expect([...shown, ...GENERATED, ...OF_STACKS].sort()).toEqual(Object.keys(CODES).sort());
  });

  it.each(FILES)("%s gives the findings in its header", (file) => {
    const text = read(file);
    expect(describeInventory(loadInventory(text, file, optionsOf(file)))).toBe(expectedOf(text));
  });

  it.each(FILES.filter((file) => file !== "clean.yaml"))("%s violates its own rule", (file) => {
    const codes = loadInventory(read(file), file, optionsOf(file)).findings.map(({ code }) => code);
    expect(codes).toContain(file.replace(/\.yaml$/, ""));
  });

  it("find nothing in a clean file", () => {
    expect(loadInventory(read("clean.yaml"), "clean.yaml").findings).toEqual([]);
  });

  it("reject a file over 5 MB without reading it", () => {
    const text = `${read("clean.yaml")}# ${"x".repeat(MAX_BYTES)}\n`;
    expect(loadInventory(text, "hosts.yaml")).toEqual({
      plan: undefined,
      fleet: undefined,
      findings: [
        {
          severity: "error",
          code: "file-too-large",
          path: "",
          file: "hosts.yaml",
          line: 1,
          column: 1,
          message: "the file has more than 5000000 bytes",
          hint: null,
        },
      ],
    });
  });

  it("accept a file of exactly 5 MB", () => {
    const text = read("clean.yaml");
    const full = `${text}#${"x".repeat(MAX_BYTES - text.length - 2)}\n`;
    expect(Buffer.byteLength(full)).toBe(MAX_BYTES);
    expect(loadInventory(full, "hosts.yaml").findings).toEqual([]);
  });
});
