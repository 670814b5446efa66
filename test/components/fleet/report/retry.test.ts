import { matchesLimit } from "../../../../components/fleet/common/limit";
import { type Recap } from "../../../../components/fleet/report/report";
import { limitFor } from "../../../../components/fleet/report/retry";
import { stepsOf } from "../../../../components/fleet/report/steps";

const FLEET = ["h1", "h2", "runpod-1", "vast-a-1", "vast-a-2", "vast-a-3", "vast-b-1"];

describe("limitFor", () => {
  it.each([
    [[], null],
    [["h1"], "h1"],
    [["h1", "runpod-1"], "h1,runpod-1"],
    // Two hosts are listed individually; three or more of a group by a pattern, if it matches no other host.
    [["vast-a-1", "vast-a-2"], "vast-a-1,vast-a-2"],
    [["vast-a-1", "vast-a-2", "vast-a-3"], "vast-a-*"],
    [["h2", "vast-a-1", "vast-a-2", "vast-a-3", "vast-b-1"], "h2,vast-*"],
    [["vast-a-1", "vast-a-3", "vast-b-1"], "vast-a-1,vast-a-3,vast-b-1"],
    [FLEET, "*"],
  ])("%j → %j", (owing, expected) => {
    const limit = limitFor(owing, FLEET);
    expect(limit).toBe(expected);
    const patterns = limit?.split(",") ?? ["nobody"];
    expect(FLEET.filter((name) => matchesLimit(name, patterns))).toEqual(owing);
  });
});

describe("the step of a recap that has only hosts to retry", () => {
  it.each([
    ["h1,h2", "P2P_LIMIT=h1,h2 pulumi up"],
    ["vast-*", "P2P_LIMIT='vast-*' pulumi up"],
    ["it's", "P2P_LIMIT='it'\\''s' pulumi up"],
    [
      `${"x,".repeat(200)}x`,
      'limit=$(npx fleet outputs --format retry) && P2P_LIMIT="$limit" pulumi up',
    ],
  ])("%j", (retry, expected) => {
    const steps = stepsOf({ retry, groups: [] } as unknown as Recap);
    expect(steps.map(({ command }) => command)).toEqual([expected]);
  });
});
