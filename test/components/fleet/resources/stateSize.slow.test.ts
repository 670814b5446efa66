/** Size of one host in the state, computed from the inputs that the program registers for a fleet of 500. */

import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { tailnetPart } from "../../../../components/features/tailnet/part";
import { tunnelPart } from "../../../../components/features/tunnels/part";
import { type CommandDecision } from "../../../../components/fleet/conditions/commandDecision";
import { readConfig } from "../../../../components/fleet/resources/config";
import { makeGoals, type HostGoal } from "../../../../components/fleet/run/goals";
import { planOutputs } from "../../../../components/fleet/run/outputs";
import { type Task } from "../../../../components/fleet/run/task";
import { readSource } from "../../../../components/host/sources";
import { loadInventory } from "../../../../hosts/inventory";
import { planFirewall } from "../../../../hosts/plan/firewall";
import { inventoryOf } from "../../../bench/syntheticInventory";
import { isSecret, ON_MOCKS, type Registered, startMocks, unwrapSecret } from "../../mocks";
import { NO_SETTINGS } from "../../noSettings";
import { rollOut } from "../rollout/rollOut";

const HOSTS = 500;
const folder = mkdtempSync(join(tmpdir(), "state-size-"));
const keyFile = join(folder, "id_rsa");

const IN_ORDER: CommandDecision = { kind: "in-order" };
/** The largest drift report in a command's input: three edited files with long lines. */
const EDITS = Array.from({ length: 40 }, (_, index) => `-${index} ${"x".repeat(190)}`).join("\n");
const WORST: CommandDecision = {
  kind: "needed",
  nonce: "2026-01-01T00:00:00.000Z",
  drift: [1, 2, 3].map((file) => ({
    kind: "file",
    what: `/etc/ringrift/file-${file}`,
    want: "0123456789ab",
    is: "edited: 0123456789ab",
    detail: EDITS,
  })),
};

const TOOL_DIGESTS = { x86_64: "a".repeat(64), aarch64: "b".repeat(64) };
const TAGS = ["tag:p2p-voters", "tag:p2p-workers"];
const ANY_SERVER = { loginServer: "https://tailnet.example.com", acceptDns: false };
const AUTH_KEY = `tskey-auth-${"k".repeat(50)}`;
/** Bytes of an auth key, a tunnel with its configuration and DNS record, and what is remembered of them, as a lab's state has them. */
const OTHER_RESOURCES = 1440 + 1289 + 1995 + 1850 + 246 + 235;
const TUNNEL_SECRET = { content: "t".repeat(184), digest: "d".repeat(32) };

/** Bytes in the state: every value is stored twice, as input and as output; secrets in base64. */
function bytesOf({ type, inputs }: Registered, verdict: string): number {
  // One for the whole fleet.
  if (type.startsWith("p2p:")) return 0;
  const plain = Object.fromEntries(
    Object.entries(inputs).map(([key, value]) => [key, isSecret(value) ? sealed(value) : value]),
  );
  const frame = 900; // urn, id, type, parent, dependencies, times
  return frame + 2 * JSON.stringify(plain).length + JSON.stringify(verdict).length;
}

function sealed(value: unknown): object {
  const bytes = JSON.stringify(unwrapSecret(value)).length;
  return {
    "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
    ciphertext: "x".repeat(60 + Math.ceil((bytes * 4) / 3)),
  };
}

/** @param last what the last command prints; the others succeed */
async function stateOf(goal: HostGoal, decision: CommandDecision, last = SUCCESS): Promise<number> {
  const printed = (name: string) => (name.endsWith("-activate") ? last : SUCCESS);
  const registered = await startMocks((name) => ({ stdout: printed(name) }));
  const task: Task = {
    name: goal.name,
    connection: { ...goal.target.connection, keyPath: keyFile },
    isVoter: goal.isVoter,
    prepare: { spec: goal.prepare, decision },
    secrets: goal.secrets && { spec: goal.secrets, decision },
    ...(goal.join ? { join: { spec: goal.join, decision, key: pulumi.output(AUTH_KEY) } } : {}),
    activate: { spec: goal.activate, decision },
    facts: undefined,
    contents: goal.contents,
    warnings: [],
  };
  await rollOut([task], {
    ...ON_MOCKS,
    maxParallel: 8,
    allowQuorumLoss: true,
    quorum: 1,
    voterReturnMilliseconds: 1,
    probe: () => Promise.resolve(new Map()),
  });
  // A command without work is not awaited.
  await pulumi.runtime.disconnect();
  return registered.reduce((sum, one) => sum + bytesOf(one, printed(one.name)), OTHER_RESOURCES);
}

/** A verdict of the length that the agent allows. */
function verdictOf(limit: string): string {
  const [, most] =
    new RegExp(`${limit} = (\\d+)`).exec(readSource("payload/agent/journal.py")) ?? [];
  const verdict = { phase: "prepare", ok: limit === "MOST_OF_SUCCESS", error: "" };
  return JSON.stringify({
    ...verdict,
    error: "x".repeat(Number(most) - JSON.stringify(verdict).length),
  });
}

const SUCCESS = verdictOf("MOST_OF_SUCCESS");
const FAILURE = verdictOf("MOST_OF_VERDICT");

describe("the state of one host of 500", () => {
  const text = inventoryOf(HOSTS);
  const inventory = loadInventory(text, "hosts.yaml");
  const plan = inventory.plan;
  if (!plan) throw new Error("no plan");
  const token = { text: "t".repeat(64), digest: "d".repeat(32) };
  const config = readConfig(NO_SETTINGS);
  const tool = { version: "1.102.2", sha256: TOOL_DIGESTS, mirror: null };
  const goals = makeGoals(plan, {
    config,
    inventory: text,
    token,
    firewall: (host) => planFirewall(host, plan, config.firewall),
    parts: (host, facts) => [
      tailnetPart(host, facts, tool),
      tunnelPart({
        ...tool,
        protocol: "http2",
        user: host.connection.user,
        container: host.container,
        token: TUNNEL_SECRET,
        entryToken: TUNNEL_SECRET,
        accessToken: TUNNEL_SECRET,
      }),
    ],
    join: ({ name }) => ({ node: name, hostname: name, tags: TAGS, ...ANY_SERVER }),
  });
  const largest = goals.reduce((a, b) =>
    JSON.stringify([a.prepare, a.activate]).length > JSON.stringify([b.prepare, b.activate]).length
      ? a
      : b,
  );

  beforeAll(() => {
    // Long, as ssh-keygen makes RSA keys, so that it would show in the state.
    const { privateKey } = generateKeyPairSync("rsa", {
      modulusLength: 3072,
      privateKeyEncoding: { type: "pkcs1", format: "pem" },
      publicKeyEncoding: { type: "pkcs1", format: "pem" },
    });
    writeFileSync(keyFile, privateKey);
    for (const method of ["warn", "error", "info"] as const)
      jest.spyOn(console, method).mockImplementation(() => undefined);
  });
  afterEach(() => pulumi.runtime.disconnect());
  afterAll(() => {
    jest.restoreAllMocks();
    rmSync(folder, { recursive: true });
  });

  it("does not contain the inventory, which is staged", () => {
    expect(text.length).toBeGreaterThan(200_000);
    expect(JSON.stringify([largest.prepare, largest.activate])).not.toContain("gpu_vram_gb");
    const [first, ...others] = [...largest.contents.values()];
    expect(first).toBe(text);
    // The voters' addresses take one line for each of the seven, and there are four more lines.
    expect(others.map((other) => other.split("\n").length)).toEqual([11]);
  });

  it("has at most 30 KB when there is no drift, with its share of the outputs", async () => {
    const share =
      JSON.stringify(planOutputs(plan, inventory, { nodes: {}, entry: null })).length / HOSTS;
    expect((await stateOf(largest, IN_ORDER)) + share).toBeLessThan(30 * 1024);
  });

  it("has at most 30 KB with much drift and a long error", async () => {
    expect([SUCCESS.length, FAILURE.length]).toEqual([500, 2000]);
    expect(await stateOf(largest, WORST, FAILURE)).toBeLessThan(30 * 1024);
  });
});
