import { writeFileSync } from "node:fs";
import { recapLast } from "../../cli/shared/pulumiRuns/recapLast";
import { recapVariable } from "../../components/fleet/common/recapFile";
import { failsPreview } from "../../components/fleet/report/report";

const RECAP = {
  reasons: [],
  voters: { declared: 1, effective: 1, quorum: 1, margin: 0 },
  groups: [],
  providers: [],
  notes: [],
  debts: [],
  paid: [],
  retry: null,
};

it.each([
  ["preview", "green", 0, 0],
  ["preview", "yellow", 0, 0],
  ["preview", "red", 0, 1],
  ["preview", "red", 7, 7],
  ["up", "red", 0, 0],
])(
  "fleet %s with a %s preview and Pulumi's exit code %d exits with %d",
  async (kind, light, code, wanted) => {
    const ended = await recapLast([kind, "--yes"], { by: "fleet" }, (_, environment) => {
      writeFileSync(
        environment[recapVariable("preview")] ?? "",
        JSON.stringify({ ...RECAP, light }),
      );
      return Promise.resolve(code);
    });
    expect(ended.code).toBe(wanted);
  },
);

it("does not fail a preview that has asked no host", () => {
  const fails = (code: string) =>
    failsPreview({
      light: "red",
      groups: [{ kind: "unreachable", code, detail: "", hosts: ["h1"] }],
    });
  expect([fails("not-probed"), fails("unreachable")]).toEqual([false, true]);
});
