/** The real engine deletes no resource in a red run, and its state has to carry a held change to the next one. */

import { onLab } from "../onLab";
import { sourceAt } from "../simulation/stack";
import { both } from "./tailnetLab";
import { TailnetStack } from "./tailnetStack";

const API = "/api/v2/tailnet/-";

onLab("a fleet with a node that only the relay reaches", () => {
  let stack: TailnetStack;
  const selfProvisioning = { vast: { ringrift_path: "/workspace/r/ai-service" }, generation: 1 };
  async function startKeys(): Promise<string[]> {
    const { keys } = JSON.parse(await stack.tailnet.request("GET", `${API}/keys`)) as {
      keys: { id: string; description: string }[];
    };
    return keys.filter(({ description }) => description.includes("vast-nodes")).map(({ id }) => id);
  }

  beforeAll(async () => {
    stack = await TailnetStack.start();
    await stack.simulateHosts();
    stack.simulated.redeem = () => Promise.resolve(undefined);
    stack.hosts["g1"] = { p2p_public_host: undefined, nat_blocked: true, p2p_methods: ["relay"] };
    stack.settings = { classes: { "vast-nodes": { days: 30 } } };
    stack.config = {
      "p2p:relay": "open",
      "p2p:source": sourceAt(1),
      "p2p:selfProvisioning": selfProvisioning,
    };
    await stack.mustUp();
  });
  afterAll(() => (stack as TailnetStack | undefined)?.close());

  it("revokes its start key while turning the relay off is held", async () => {
    const [leaked] = await startKeys();
    selfProvisioning.generation = 2;
    stack.config["p2p:relay"] = "off";
    const red = await stack.up();
    expect(red.code).not.toBe(0);
    const keys = await startKeys();
    expect(keys.map((id) => id === leaked)).toEqual([false]);
    expect(both(await stack.up())).toContain("network-cut-off");
    stack.config["p2p:relay"] = "open";
    await stack.mustUp();
    expect([await startKeys(), stack.simulated.calls]).toEqual([keys, []]);
  });

  it("prints a rule after its uninstall that the control server accepts", async () => {
    stack.config["p2p:state"] = "absent";
    const printed = await stack.mustUp();
    const rule = /\{"src":[^}]*"8770"[^}]*\}/.exec(printed)?.[0];
    const policy = await stack.tailnet.request("GET", `${API}/acl`);
    const edited = policy.replace('"grants": [', `$&${rule},`);
    expect(await stack.tailnet.request("POST", `${API}/acl`, edited)).toContain(rule);
  });
});
