import { writeFileSync } from "node:fs";
import { recapLast } from "../../cli/shared/pulumiRuns/recapLast";
import { recapVariable } from "../../components/fleet/common/recapFile";

const recap = (light: string, reason: string) => ({
  light,
  reasons: [reason],
  voters: { declared: 1, effective: 1, quorum: 1, margin: 0 },
  groups: [],
  providers: [],
  notes: [],
  debts: [],
  paid: [],
  retry: null,
});

const FAILED = "Pulumi failed with exit code 1: see its errors above";

it.each([
  ["up", "green", "green", 0, "Fleet: green (up)"],
  ["up", "green", "red", 1, "Fleet: red (up)"],
  ["up", "red", null, 1, "Fleet: red (preview)"],
  ["up", "green", null, 1, ""],
  ["up", "yellow", null, 130, ""],
  ["up", "green", "green", 1, `Fleet: red (${FAILED}; up)`],
  ["up", "green", null, 0, "Fleet: green (preview)"],
  ["preview", "green", null, 1, "Fleet: green (preview)"],
])(
  "%s: preview %s, update %s, exit code %d: ends with %j",
  async (kind, preview, up, code, line) => {
    const ended = await recapLast([kind, "--yes"], { by: "fleet" }, (_, environment) => {
      for (const [run, light] of [
        ["preview", preview],
        ["up", up],
      ] as const)
        if (light !== null)
          writeFileSync(environment[recapVariable(run)] ?? "", JSON.stringify(recap(light, run)));
      return Promise.resolve(code);
    });
    expect([ended.code, ended.recap.split("\nVoters")[0]?.replace(/\s+/g, " ")]).toEqual([
      code,
      line,
    ]);
  },
);
