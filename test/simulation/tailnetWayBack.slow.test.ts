import { parse } from "jsonc-parser";
import { TailnetApi } from "../../components/features/tailnet/api";
import { OwnTailnet } from "./ownTailnet";
import { withoutWaiting } from "./stack";

withoutWaiting();

const ENDS = ["autogroup:member", "tag:lambda-nodes", "tag:local-nodes", "tag:vast-nodes"];
const PORTS = ["tcp:22", "4321", "7947", "8766", "8770", "8771", "8772"];

let tailnet: OwnTailnet;
beforeEach(async () => void (tailnet = await new OwnTailnet().start()));
afterEach(() => tailnet.close());

it("prints the rule for the team's scripts when the uninstall is complete, and accepts it", async () => {
  const { stack } = tailnet;
  const hasTests = () => (parse(tailnet.policy) as { tests: object[] }).tests.length > 0;
  const ruleIn = (said: string) => /add this rule to its grants: (\{.*?\})/.exec(said)?.[1];
  tailnet.manage();
  await tailnet.up();

  stack.settings["state"] = "absent";
  stack.hosts.faults.set("c4", "off");
  const { said } = await tailnet.up();
  expect([ruleIn(said), hasTests()]).toEqual([undefined, true]);
  expect(said).toContain("uninstalled or retired too: c4");

  stack.hosts.faults.clear();
  const grants = tailnet.grants();
  const rule = ruleIn((await tailnet.up()).said);
  expect(JSON.parse(rule ?? "null")).toEqual({ src: ENDS, dst: ENDS, ip: PORTS });
  expect([tailnet.grants(), hasTests()]).toEqual([grants, false]);

  const edited = tailnet.policy.replace('"grants": [', `$&${rule},`);
  tailnet.policy = edited;
  const again = await tailnet.up();
  expect([again.recap.light, tailnet.policy]).toEqual(["green", edited]);
  expect(again.said).not.toContain("policy");

  stack.settings["state"] = "present";
  expect((await stack.preview()).said).toContain("would fail the fleet's tests");
});

it("says what an OAuth client cannot see when the rule that allows everything is narrowed", async () => {
  jest.spyOn(TailnetApi.prototype, "isClient", "get").mockReturnValue(true);
  tailnet.manage();
  expect((await tailnet.up()).said).toContain("shared with your users");
  expect((await tailnet.stack.preview()).said).not.toContain("shared with your users");
});
