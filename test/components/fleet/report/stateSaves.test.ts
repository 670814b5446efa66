import { adviseOnSaves } from "../../../../components/fleet/report/stateSaves";

const ADVICE = expect.stringContaining("`npx fleet up` saves it once");

it("advises against saving the state of many changing hosts after each command", () => {
  expect(adviseOnSaves(100, "organization", {})).toEqual(ADVICE);
  expect(adviseOnSaves(99, "organization", {})).toBeUndefined();
});

it("says nothing where Pulumi's service has the state, somebody has chosen, or the engine has no such cost", () => {
  expect(adviseOnSaves(100, "acme", {})).toBeUndefined();
  const settled = [
    { PULUMI_SKIP_CHECKPOINTS: "false" },
    { P2P_PREVIEW_RECAP: "/tmp/recap.json" },
    { P2P_UP_RECAP: "/tmp/recap.json" },
    { PULUMI_ENGINE: "embedded" },
  ];
  for (const environment of settled)
    expect(adviseOnSaves(100, "organization", environment)).toBeUndefined();
});
