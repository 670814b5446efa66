import { join } from "node:path";
import { parse } from "jsonc-parser";
import { onLab } from "../onLab";
import { both } from "./tailnetLab";
import { TailnetStack } from "./tailnetStack";

// Devices need hosts: see tailnet.test.ts. The real Tailscale service is not covered.

// The first run fills the cache, including a compiler.
jest.setTimeout(1_200_000);

const NOTHING = /Resources:\n\s+\d+ unchanged\n/;
const API = "/api/v2/tailnet/-";
/** The default policy of a new tailnet, but saved explicitly. */
const ALLOWS_ALL = '{"grants": [{"src": ["*"], "dst": ["*"], "ip": ["*"]}]}';
const THEIR_RULE = '{"src": ["group:ops"], "dst": ["tag:db"], "ip": ["tcp:5432"]}';
const THEIR_DNS = {
  nameservers: [{ address: "192.0.2.53", useWithExitNode: true }],
  splitDNS: { "corp.example": [{ address: "192.0.2.1", useWithExitNode: true }] },
  searchPaths: ["old.example"],
  preferences: { overrideLocalDNS: false, magicDNS: true },
};

interface Key {
  readonly id: string;
  readonly description?: string;
}

onLab("what a stack makes at Tailscale", () => {
  let stack: TailnetStack;
  /** The team's key, as the API shows it. */
  let theirKey: string;

  beforeAll(async () => {
    stack = await TailnetStack.start();
    stack.settings = {
      classes: { "vast-nodes": { days: 30 } },
      dns: { nameservers: ["192.0.2.53"], searchPaths: ["lab.example"] },
    };
    await ask("POST", "/acl", ALLOWS_ALL);
    await ask("POST", "/dns/configuration", JSON.stringify(THEIR_DNS));
    const made = await ask("POST", "/keys", JSON.stringify({ description: "theirs" }));
    const { id } = JSON.parse(made) as Key;
    theirKey = await ask("GET", `/keys/${id}`);
  });

  afterAll(async () => {
    await (stack as TailnetStack | undefined)?.close();
  });

  const ask = (method: string, path: string, body?: string) =>
    stack.tailnet.request(method, API + path, body);
  const keys = async (): Promise<Key[]> => {
    const { keys: listed } = JSON.parse(await ask("GET", "/keys")) as { keys: Key[] };
    return Promise.all(
      listed.map(async ({ id }) => JSON.parse(await ask("GET", `/keys/${id}`)) as Key),
    );
  };
  const ours = async () => (await keys()).filter(({ description }) => description !== "theirs");
  const keepsTheirKey = async () => {
    const { id } = JSON.parse(theirKey) as Key;
    expect(await ask("GET", `/keys/${id}`)).toBe(theirKey);
  };
  const dns = async () => JSON.parse(await ask("GET", "/dns/configuration")) as object;
  const plan = () => join(stack.folder, "plan.json");
  const must = async (...args: string[]) => {
    const result = await stack.pulumi(...args);
    expect([result.code, result.code === 0 ? "" : both(result)]).toEqual([0, ""]);
    return both(result);
  };
  const hasNothingToDo = async () => {
    expect(await stack.mustUp()).toMatch(NOTHING);
    const preview = await stack.pulumi("preview", "--expect-no-changes");
    expect([preview.code, preview.code === 0 ? "" : both(preview)]).toEqual([0, ""]);
    expect(preview.stdout).toContain("Plan: no changes");
  };

  it("replaces a saved policy that allows everything only when configured", async () => {
    const refused = await stack.up();
    expect(refused.code).not.toBe(0);
    expect(both(refused)).toContain("set policy.existing of p2p:tailnet to adopt");
    expect(await ask("GET", "/acl")).toBe(ALLOWS_ALL);
    stack.settings["policy"] = { existing: "adopt" };
    await stack.mustUp();
    const policy = await ask("GET", "/acl");
    expect(policy).not.toContain('"dst": ["*"]');
    expect(policy).toContain('"dst": ["autogroup:member", "autogroup:internet"');
    expect(policy).toContain("p2p-fleet:");
    await hasNothingToDo();
  });

  it("keeps foreign DNS settings, also when it writes its own again", async () => {
    const set = { ...THEIR_DNS, searchPaths: ["lab.example"] };
    expect(await dns()).toEqual(set);
    const more = { ...set.splitDNS, "more.example": [{ address: "192.0.2.2" }] };
    const edited = { ...set, splitDNS: more };
    await ask("POST", "/dns/configuration", JSON.stringify(edited));
    await hasNothingToDo();
    const changed = { ...edited, searchPaths: [] };
    await ask("POST", "/dns/configuration", JSON.stringify(changed));
    // The default policy, without any of our rules.
    await ask("POST", "/acl", ALLOWS_ALL);
    const preview = both(await stack.pulumi("preview"));
    expect(preview).toContain("searchPaths none → lab.example");
    expect(preview).toContain("split DNS for corp.example, more.example");
    expect(preview).not.toContain("tailnet policy's text");
    expect(preview).toMatch(/come \(\+\)\n +- everybody → everybody: all ports\n/);
    await stack.mustUp();
    expect(await dns()).toEqual(edited);
    expect(await ask("GET", "/acl")).toContain("tcp:8779");
    await hasNothingToDo();
  });

  it("restores its rules and its key by a saved plan, and keeps foreign rules", async () => {
    const written = await ask("GET", "/acl");
    const theirs = written.replace('"grants": [', `"grants": [\n    ${THEIR_RULE},`);
    const withTags = theirs.replace('"tagOwners": {', '"tagOwners": {"tag:db": [], ');
    const policy = withTags.replace("{", '{"groups": {"group:ops": []},');
    const withoutOurs = policy.replace(/^.*tcp:8779.*\n/gm, "");
    expect(withoutOurs).not.toBe(policy);
    await ask("POST", "/acl", withoutOurs.replace(/"tests": \[[^]*?\n {2}\],\n/, ""));
    const [key] = await ours();
    await ask("DELETE", `/keys/${key?.id}`);
    await ask("POST", "/dns/configuration", "{}");
    const preview = await must("preview", "--save-plan", plan());
    expect(preview).toMatch(/vast-nodes-\S+ was revoked or deleted/);
    expect(preview).toContain("searchPaths none → lab.example");
    await must("up", "--yes", "--skip-preview", "--plan", plan());
    expect(await ask("GET", "/acl")).toContain(THEIR_RULE);
    expect(await ask("GET", "/acl")).toContain("tcp:8779");
    expect(await ours()).toHaveLength(1);
    expect(await dns()).toMatchObject({ searchPaths: ["lab.example"] });
    await hasNothingToDo();
  });

  it("keeps an edited policy and all outputs in a refresh that runs the program", async () => {
    const policy = await ask("GET", "/acl");
    const outputs = await stack.outputs();
    expect(outputs["startKeys"]).toBe("[secret]");
    await ask("POST", "/acl", ALLOWS_ALL);
    await must("refresh", "--yes", "--skip-preview", "--run-program");
    expect(await ask("GET", "/acl")).toBe(ALLOWS_ALL);
    expect(await stack.outputs()).toEqual(outputs);
    await ask("POST", "/acl", policy);
  });

  it("can be destroyed after its key was deleted, and removes nothing foreign", async () => {
    const before = parse(await ask("GET", "/acl")) as object;
    const settings = await dns();
    stack.config["p2p:state"] = "absent";
    await stack.mustUp();
    await keepsTheirKey();
    const policy = await ask("GET", "/acl");
    expect([parse(policy), await dns()]).toEqual([
      { ...before, tests: [], sshTests: [] },
      settings,
    ]);
    // Start scripts may still use the key, so it is deleted with the stack.
    expect(await ours()).toHaveLength(1);
    for (const { id } of await ours()) await ask("DELETE", `/keys/${id}`);
    const result = await stack.pulumi("destroy", "--yes", "--skip-preview");
    expect([result.code, result.code === 0 ? "" : both(result)]).toEqual([0, ""]);
    expect(await ours()).toEqual([]);
    await keepsTheirKey();
    expect(await ask("GET", "/acl")).toBe(policy);
    expect(await dns()).toEqual(settings);
  });
});
