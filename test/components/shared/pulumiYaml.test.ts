/** The expected values are what `pulumi config --json` of the CLI 3.280 prints for the same files. */

import { convertedVariables } from "../../../components/fleet/settings/convertedVariables";
import { settingsOutsideConfig } from "../../../components/fleet/settings/fileMistakes";
import { parseYaml } from "../../../components/shared/pulumiFiles/projectFile";
import { pulumiDocument } from "../../../components/shared/pulumiFiles/pulumiYaml";

it.each<[string, unknown]>([
  ["0123", 83],
  ["-017", -15],
  ["089", 89],
  ["9.0", 9],
  ["1E+3", 1000],
  ["0X1f", 31],
  ["0o17", 15],
  ["0b11", 3],
  ["1_000", 1000],
  ["1_0.5", 10.5],
  ["+5", 5],
  ["-0", 0],
  [".5", 0.5],
  ["1:30", "1:30"],
  ["1.102.2", "1.102.2"],
  ["48G", "48G"],
  ["yes", "yes"],
  ["OFF", "OFF"],
  ["TRUE", true],
  ["~", null],
  ["'0123'", "0123"],
  ["2027-01-05", "2027-01-05 00:00:00 +0000 UTC"],
  ["2027-01-05T10:00:00Z", "2027-01-05 10:00:00 +0000 UTC"],
])("reads %s as %j", (text, value) => {
  expect(parseYaml("file", `key: ${text}`)).toEqual({ key: value });
});

it("merges anchors, however many services use them", () => {
  const services = Array.from({ length: 150 }, (_, index) => `s${index}: {b: 3, <<: *first}\n`);
  const values = parseYaml("file", `first: &first {a: 1, b: 2}\n${services.join("")}`);
  expect(values["s149"]).toEqual({ a: 1, b: 3 });
});

it("refuses a file that is too large", () => {
  expect(() => parseYaml("file", "#".repeat(5_000_001))).toThrow(
    "file: the file has more than 5 MB",
  );
});

describe("a no-break space", () => {
  it("is named as the cause of a syntax error, with its line", () =>
    expect(() => parseYaml("file", "config:\n  p2p:a: 1\n  p2p:b:\u00a02\n  p2p:c: 3\n")).toThrow(
      /^file:3: there is a no-break space here .*; replace it with an ordinary space$/,
    ));

  it.each(["\u00a0\u00a0", "  \u00a0"])("is named if it hides a setting behind %j", (indent) =>
    expect(settingsOutsideConfig(`config:\n${indent}p2p:limit: h1\n`, "file")).toMatchObject([
      { severity: "error", line: 2, message: expect.stringContaining("no-break space") as string },
    ]),
  );
});

describe("a variable whose text Pulumi changes", () => {
  const found = (text: string) => convertedVariables(pulumiDocument(`config:\n${text}`));

  it("gets both spellings, and says which restarts nothing", () => {
    expect(found("  p2p:env: {BATCH: 0123}")).toEqual([
      {
        path: "p2p:env.BATCH",
        offset: 27,
        message: "has no quotes, so Pulumi turns 0123 into 83",
        hint: 'write "0123" for that text, which restarts what runs with the other; or "83", which restarts nothing',
      },
    ]);
  });

  it("is found through anchors, in services and in the project's defaults", () => {
    const text = `  other: &shared {ARCH: 9.0, FLAG: True}
  p2p:services: {dash: {env: {<<: *shared, FLAG: "1"}, memory: 010}}
  p2p:env: {value: {DAY: 2027-01-05}}`;
    expect(found(text).map(({ path }) => path)).toEqual([
      "p2p:services.dash.env.ARCH",
      "p2p:env.value.DAY",
    ]);
  });

  it("may be a word of a command", () => {
    const text = `  p2p:services: {export: {command: [python, --rules, 3.10, 12, "1.0"], ports: [0x50]}}
  p2p:rollout: {canaryCommand: [check, 0123]}`;
    expect(found(text).map(({ path, message }) => `${path} ${message}`)).toEqual([
      "p2p:services.export.command[2] has no quotes, so Pulumi turns 3.10 into 3.1",
      "p2p:rollout.canaryCommand[1] has no quotes, so Pulumi turns 0123 into 83",
    ]);
  });

  it("is not shown if it is meant to be secret", () => {
    const text = JSON.stringify(found("  p2p:secretEnv: {PIN: 0755}"));
    expect(text).toContain("p2p:secretEnv.PIN");
    expect(text).not.toMatch(/755|493/);
  });

  it("is none that keeps its text", () => {
    expect(found(`  p2p:env: {A: 12, B: 0.5, C: true, D: "0123", E: on, F: 1.2.3}`)).toEqual([]);
  });
});
