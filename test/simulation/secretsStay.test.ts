/** Secrets of the inventory and of encrypted addresses reach neither other hosts, nor plans, nor the state. */

import { createHash, createHmac } from "node:crypto";
import { type RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks";
import { recapOf, screensOf } from "../components/fleet/plan/screens";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

const HOSTS = ["h1", "h2", "h3", "w1", "w2"];
const TOKEN = { cloudflare_service_token_secret: "planted-service-token" };

function newStack(settings: Record<string, unknown> = {}): SimulatedStack {
  const stack = new SimulatedStack(HOSTS);
  stack.settings = { source: sourceAt(1), ...settings };
  return stack;
}

const stateOf = ({ outputs, registered }: SimulatedStack): string =>
  JSON.stringify([outputs, registered.map(({ inputs }) => inputs)]);
const planOf = async (stack: SimulatedStack) => screensOf(await recapOf(stack, "preview")).comment;
const digestOf = (value: string): string =>
  createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);

/** Returns the host and the mode of each file with a planted secret. */
const filesWithSecret = ({ hosts }: SimulatedStack): string[] =>
  hosts
    .all()
    .flatMap((host) =>
      (host.prepared?.files ?? []).flatMap(({ path, mode }) =>
        host.text(path)?.includes("planted") ? `${host.name} ${mode}` : [],
      ),
    );

it("keeps the inventory's secrets on the controller", async () => {
  const stack = newStack();
  await stack.up();
  stack.edit("w1", { ssh_password: "planted-1", ssh_pass: "planted-2", ...TOKEN });
  stack.edit("h1", {
    p2p_env: { METRICS_AUTHORIZATION: "Bearer planted-4", PROMETHEUS_BASIC_AUTH: "team:planted-5" },
  });
  stack.edit("w2", { p2p_env: { WANDB_API_KEY: "planted-3" } });
  expect(JSON.stringify(await recapOf(stack, "preview"))).not.toContain("planted");
  await stack.up();
  expect(filesWithSecret(stack)).toEqual([]);
  expect(stateOf(stack)).not.toMatch(new RegExp(`planted|${digestOf("planted-1")}`));
  // The one host that the variable is meant for still gets it.
  const variables = stack.hosts.all().map(({ active }) => active?.release.launch.environment);
  expect(variables.flatMap((one) => one?.["WANDB_API_KEY"] ?? [])).toEqual(["planted-3"]);
});

it("stores no fast digest of a secret variable, and keeps the slow one when the root changes", async () => {
  const variables = { RESTIC_PASSWORD: "summer2026" };
  const stack = newStack({ secretEnv: { h2: variables } });
  await stack.up();
  const fast = createHmac("sha256", JSON.stringify(variables)).update("p2p secret env");
  expect(JSON.stringify(stack.outputs)).not.toContain("summer2026");
  expect(stateOf(stack)).not.toContain(fast.digest("hex").slice(0, 8));
  const files = () => [...new Set(stateOf(stack).match(/secret-env-\w{8}/g))];
  const before = files();
  expect(before).toHaveLength(1);
  stack.settings["identitySecret"] = "n".repeat(40);
  await stack.up();
  expect(files()).toEqual(before);
});

it("names the secret variables that a host gets for the first time", async () => {
  const stack = newStack({ secretEnv: { WANDB_API_KEY: "planted-1" } });
  await stack.up();
  stack.edit("c6", {});
  const plan = await planOf(stack);
  expect(plan).toMatch(/^ {2}c6:\n( {4}.*\n)* {4}gets the secret variable WANDB_API_KEY$/m);
  expect(plan.match(/gets the secret/g)).toHaveLength(1);
  expect(plan).not.toContain("planted");
  expect((await stack.up()).recap.notices).toContain("c6 got the secret variable WANDB_API_KEY");

  // A new value is no news, and a host that is down gets its new variable later.
  stack.settings["secretEnv"] = { WANDB_API_KEY: "planted-2", "w*": { HF_TOKEN: "planted-3" } };
  const news = async () => (await stack.up()).recap.notices?.filter((one) => / got /.test(one));
  stack.hosts.faults.set("w2", "off");
  expect(await news()).toEqual(["w1 got the secret variable HF_TOKEN"]);
  stack.hosts.faults.clear();
  expect(await news()).toEqual(["w2 got the secret variable HF_TOKEN"]);
  expect(await news()).toEqual([]);
});

it("gives the service tokens of a whole copy to the leader alone, in a private file", async () => {
  const stack = newStack({ inventoryCopy: "whole" });
  stack.edit("w1", TOKEN);
  await stack.up();
  expect(filesWithSecret(stack)).toEqual(["h1 0600"]);
  expect(await stack.pending()).toEqual([]);
});

it("hides the tokens of encrypted addresses, and still gives them to the hosts", async () => {
  const packageIndex = "https://pypi.example.com/planted-1/simple";
  const stack = newStack({
    packageIndex,
    aptMirror: "https://apt.example.com/planted/debian",
    requirements: ["tool @ https://files.example.com/tool.whl?signature=planted-2"],
    source: { ...sourceAt(1), repository: "https://git.example.com/planted-3/code.git" },
  });
  stack.encrypted = ["packageIndex", "aptMirror", "requirements", "source"];
  expect(JSON.stringify(await recapOf(stack, "preview"))).not.toContain("planted");
  await stack.up();
  expect(stateOf(stack)).not.toContain("planted");
  expect(stateOf(stack)).toContain("https://pypi.example.com/****");
  expect(stack.hosts.all()[0]?.prepared?.python.index).toMatchObject({ url: packageIndex });
});

describe("a state that 0.13.0 has written", () => {
  async function olderStack(): Promise<SimulatedStack> {
    const stack = newStack();
    stack.edit("w1", { ssh_password: "planted-1", ssh_pass: "planted-2" });
    await stack.up();
    const inputs = stack.outputs["inputs"] as unknown as {
      inventory: { hosts: Record<string, object> };
    };
    Object.assign(inputs.inventory.hosts["w1"] ?? {}, {
      ssh_password: digestOf("planted-1"),
      ssh_pass: "planted-2",
      ssh_host_key: digestOf(String(stack.entries["w1"]?.["ssh_host_key"])),
    });
    const debt = { w2: { since: "2026-01-01T00:00:00Z", why: "health: last error: planted-3" } };
    Object.assign(stack.outputs, { writtenBy: { version: "0.13.0", format: 7 }, debt });
    return stack;
  }

  it("shows no edits for what it stores otherwise", async () => {
    expect(await planOf(await olderStack())).not.toMatch(/Changed|→|planted/);
  });

  it("loses its secrets with the next up, also if that reaches no host", async () => {
    const stack = await olderStack();
    stack.settings["probe"] = false;
    await stack.up();
    expect(stateOf(stack)).not.toMatch(new RegExp(`planted|${digestOf("planted-1")}`));
  });

  it("gets new inputs for its commands once, without any work on a host", async () => {
    const stack = await olderStack();
    const register = jest.spyOn(MockMonitor.prototype, "registerResource");
    const overwritten = async (): Promise<string[]> => {
      register.mockClear();
      await stack.up();
      const requests = register.mock.calls.map(([request]) => request as RegisterResourceRequest);
      return requests
        .filter((one) => one.getName().startsWith("w1-") && !one.getIgnorechangesList().length)
        .map((one) => one.getName());
    };
    expect(await stack.pending()).toEqual([]);
    expect(await overwritten()).toEqual(["w1-prepare", "w1-activate"]);
    expect(await overwritten()).toEqual([]);
  });
});

it("shows a changed host key", async () => {
  const stack = newStack();
  await stack.up();
  const key = String(stack.entries["w2"]?.["ssh_host_key"]).replace(/.{4}$/, "QUJD");
  stack.edit("w2", { ssh_host_key: key });
  expect(await planOf(stack)).toMatch(/ssh_host_key: ssh-\S+ AAAA\S+\s+→\s+ssh-\S+\s+AAAA\S+QUJD/);
});

describe("with p2p:relay: open, a plan", () => {
  it.each<[string, (stack: SimulatedStack) => unknown]>([
    ["a new relay", (stack) => stack.edit("w2", { relay_capable: true })],
    ["a replaced voter", (stack) => (stack.voters = ["h1", "w2", "h3"])],
  ])("shows the port that %s opens, and counts it in its headline", async (_, edit) => {
    const stack = newStack({ relay: "open" });
    await stack.up();
    edit(stack);
    expect(await planOf(stack)).toMatch(/^### .*network access[^]*open\s+to\s+any\s+address/);
  });

  it("folds the address of a new host", async () => {
    const stack = newStack({ relay: "open" });
    await stack.up();
    stack.edit("w3", {});
    expect(await planOf(stack)).not.toMatch(/outdated rules/);
  });
});
