/** Auth keys, DNS and credentials of a tailnet, on the real CLI with simulated hosts. Devices need a lab: tailnet.test.ts. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onLab } from "../onLab";
import { both, NOTHING } from "./tailnetLab";
import { TailnetStack } from "./tailnetStack";

const API = "/api/v2/tailnet/-";
const DNS = `${API}/dns/configuration`;
/** Keys are named by the date in UTC. */
const today = (): string => new Date().toISOString().slice(0, 10);

interface Key {
  readonly invalid?: boolean;
  readonly capabilities: { devices: { create: { reusable: boolean } } };
}

onLab(`a tailnet with joined hosts`, () => {
  let stack: TailnetStack;
  const ask = async <T>(path: string) => JSON.parse(await stack.tailnet.request("GET", path)) as T;
  const classKeys = async () =>
    ((await stack.outputs())["tailnet"] as { classKeys: Record<string, string>[] }).classKeys;
  const reusableKeys = async () =>
    ((await ask<{ keys: Key[] | null }>(`${API}/keys`)).keys ?? []).filter(
      ({ capabilities }) => capabilities.devices.create.reusable,
    ).length;
  /** Runs `up`, which has to change no host. */
  const up = async (): Promise<string> => {
    const printed = await stack.mustUp();
    expect(stack.simulated.calls).toEqual([]);
    return printed;
  };

  beforeAll(async () => {
    stack = await TailnetStack.start();
    await stack.simulateHosts();
    stack.simulated.redeem = async (key) => {
      const found = await ask<Key>(`${API}/keys/${key.split("-")[2]}`).catch(() => undefined);
      return found && !found.invalid ? undefined : "invalid key";
    };
    stack.settings = {
      dns: { nameservers: ["192.0.2.53"], searchPaths: ["lab.example"] },
      classes: { "vast-nodes": { days: 30 } },
    };
    await stack.mustUp();
    expect(stack.simulated.host("g1").device).toBeDefined();
  });
  afterAll(() => (stack as TailnetStack | undefined)?.close());

  it("sets DNS again after an edit by hand", async () => {
    const set = await ask<object>(DNS);
    const nameservers = [{ address: "192.0.2.53" }, { address: "192.0.2.99" }];
    await stack.tailnet.request("POST", DNS, JSON.stringify({ ...set, nameservers }));
    expect(await up()).toContain("nameservers 192.0.2.53,192.0.2.99 → 192.0.2.53");
    expect(await ask(DNS)).toEqual(set);
  });

  it("creates a class's next key before the old one expires", async () => {
    const [{ generation = "", expires = "" } = {}] = await classKeys();
    // This simulates three weeks later, because the state has the key's creation and expiry dates.
    const soon = new Date(Date.now() + 9 * 86_400_000).toISOString();
    const file = join(stack.folder, "state.json");
    await stack.pulumi("stack", "export", "--file", file);
    const old = readFileSync(file, "utf8")
      .replaceAll(generation, "2026-01-01")
      .replaceAll(`p2p vast-nodes ${generation.replaceAll("-", "")}`, "p2p vast-nodes 20260101")
      .replaceAll(expires, soon);
    writeFileSync(file, old);
    expect(await stack.pulumi("stack", "import", "--file", file)).toMatchObject({ code: 0 });
    expect(await up()).toMatch(/Resources:\n\s+\+ 1 created\n\s+\d+ unchanged/);
    const [kept, renewed] = await classKeys();
    expect(kept).toMatchObject({ generation: "2026-01-01", expires: soon });
    // The date may have changed at midnight.
    expect([generation, today()]).toContain(renewed?.["generation"]);
    expect(await reusableKeys()).toBe(2);
  });

  it("replaces a revoked key of a class, and then has nothing to do", async () => {
    const [kept, { id, generation } = {}] = await classKeys();
    await stack.tailnet.request("DELETE", `${API}/keys/${id}`);
    const printed = await up();
    expect(printed).toContain(`tailnet: vast-nodes-${generation} was revoked or deleted`);
    expect(printed).toMatch(/Resources:\n\s+\+ 1 created\n\s+- 1 deleted\n\s+2 changes/);
    const [first, second, ...more] = await classKeys();
    expect([first, more, await reusableKeys()]).toEqual([kept, [], 2]);
    expect([`${generation}-2`, today()]).toContain(second?.["generation"]);
    expect(await up()).toMatch(NOTHING);
  });

  it("names the missing checksum of a host's machine type before anything starts", async () => {
    const usual = stack.settings;
    stack.settings = { ...usual, version: "1.106.9", sha256: { aarch64: "0".repeat(64) } };
    const preview = both(await stack.pulumi("preview"));
    stack.settings = usual;
    expect(preview).toMatch(
      /held +3 g1, h1, h2\s+p2p:tailnet\.sha256\.\w+ is not set, and this host/,
    );
  });

  it("gives one message when the credentials are missing, and changes nothing", async () => {
    stack.config["tailscale:apiKey"] = undefined;
    const failed = await stack.up();
    expect([failed.code === 0, stack.simulated.calls]).toEqual([false, []]);
    expect(both(failed)).toMatch(
      /error: tailnet: this stack has the policy, the DNS settings, 5 auth keys at the Tailscale API, and there are no credentials for it any more; nothing was changed/,
    );
    expect(both(failed)).not.toMatch(/^\s+at .*:\d+:\d+/m);
  });
});
