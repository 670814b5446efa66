import { API_KEY } from "../lab/tailnet/loopback";
import { describeUnless, NEEDS_ROOT } from "../skip";
import { TailnetStack } from "./tailnetStack";

jest.setTimeout(900_000);

describeUnless(NEEDS_ROOT)("a fleet that leaves the tailnet", () => {
  let stack: TailnetStack;
  beforeAll(async () => void (stack = await TailnetStack.start()));
  afterAll(() => stack.close());

  it("revokes its auth keys with the new API key, after the one in the state has expired", async () => {
    const setKeys = (change: object) =>
      stack.tailnet.request("POST", "/lab/api-keys", JSON.stringify(change));
    const authKeys = () => stack.tailnet.request("GET", "/api/v2/tailnet/-/keys");
    const former = `${API_KEY}0`;
    await setKeys({ add: [former] });
    stack.settings = { classes: { "vast-nodes": { days: 30 } }, policy: { existing: "adopt" } };
    stack.config = { "tailscale:apiKey": former };
    await stack.mustUp();
    expect(await authKeys()).toContain('"id"');

    await setKeys({ revoke: [former] });
    stack.config = { "p2p:tailnet": undefined };
    await stack.mustUp();
    expect(await authKeys()).not.toContain('"id"');
  });
});
