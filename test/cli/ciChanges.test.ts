/** Summaries of a preview's changes in a comment, read from the event log of `pulumi preview --event-log`. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describeChanges } from "../../cli/ci/changes";
import { readSteps } from "../../cli/ci/events";
import { describeDrift } from "../../components/fleet/commandDecision";
import { briefOf } from "../../components/host/brief";
import { type Drift } from "../../components/host/drift";
import { lineDiff } from "../../components/diff";
import { renderActivate, renderPrepare, type RenderOptions } from "../../components/host/render";
import { type ActivateSpec, type PrepareSpec } from "../../components/host/spec";
import { planOf } from "../components/host/plans";

const OPTIONS: RenderOptions = { inventory: "hosts: {}\n", clusterToken: null };
const HOST = "urn:pulumi:prod::p2p::p2p:components:P2pHost$command:remote:Command::";
const SECRET = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };

const event = (op: string, urn: string, before: object | null, after: object | null) => ({
  resourcePreEvent: {
    metadata: {
      op,
      urn,
      type: urn.split("::")[2]?.split("$").at(-1),
      old: before && { inputs: before },
      new: after && { inputs: after },
    },
  },
});

/** A host's command that has changes. */
const command = (
  name: string,
  before: ActivateSpec | PrepareSpec | null,
  after: ActivateSpec | PrepareSpec,
  drift: readonly Drift[] = [],
) =>
  event(
    before === null ? "create" : "update",
    `${HOST}${name}`,
    before && { stdin: JSON.stringify(briefOf(before).spec) },
    {
      stdin: JSON.stringify({
        ...briefOf(after).spec,
        drift: { "2026-12-01": describeDrift(drift) },
      }),
    },
  );

describe("the changes in a comment", () => {
  const folder = mkdtempSync(join(tmpdir(), "events-"));
  afterAll(() => rmSync(folder, { recursive: true }));
  const told = async (...events: object[]) => {
    const file = join(folder, "events.json");
    // The last line is incomplete after a killed run.
    writeFileSync(file, `${events.map((one) => JSON.stringify(one)).join("\n")}\n{"resourceP`);
    return describeChanges(await readSteps(file));
  };

  const activate = (changes: Parameters<typeof planOf>[0] = {}) =>
    renderActivate(planOf(changes), OPTIONS);

  it("shows a setting's old and new value once, and the changed lines of a file", async () => {
    const nodeConf = { ...planOf().nodeConf, P2P_PORT: "8780" };
    const peerAddresses = ["192.0.2.11:8770", "192.0.2.13:8770"];
    const after = activate({ port: 8780, nodeConf, peerAddresses });
    const drift = [
      { what: "release", want: after.digest, is: activate().digest },
      {
        what: "/etc/ringrift/node.conf",
        want: "0123456789ab",
        is: "edited: ba9876543210",
        detail: lineDiff('NODE_ID="h4"\nP2P_PORT="8770"', 'NODE_ID="h4"\nP2P_PORT="8780"'),
      },
    ];
    expect(await told(command("h4-activate", activate(), after, drift))).toBe(`h4
  --port, --advertise-port: 8770 → 8780
  --peers: +192.0.2.13:8770 -192.0.2.12:8770
  /etc/ringrift/node.conf:
    -P2P_PORT="8770"
    +P2P_PORT="8780"`);
  });

  it("shows a tool's versions and a commit", async () => {
    const prepare = (version: string, commit: string) => {
      const tool = { name: "cloudflared", version, sources: {} };
      const part = { tools: [tool], files: [], services: [], secrets: [] };
      const parts = [{ ...part, pythonWanted: {}, environment: {} }];
      const source = { repository: "https://example.com/r.git", commit };
      return renderPrepare(planOf(), { ...OPTIONS, parts, source });
    };
    const [before, after] = [prepare("2025.4.0", "a1b2"), prepare("2025.9.1", "c3d4")];
    expect(await told(command("h4-prepare", before, after))).toBe(`h4
  source: a1b2 → c3d4
  cloudflared: 2025.4.0 → 2025.9.1`);
  });

  it("shows drift of a host without secrets", async () => {
    const drift = [
      { what: "service", want: "running", is: "failed: ModuleNotFoundError: psutil" },
      {
        what: "/etc/ringrift/node.conf",
        want: "0123456789ab",
        is: "edited: ba9876543210",
        detail: '-CLUSTER_TOKEN="planted-1"\n-WEBHOOK=https://hooks.slack.com/planted-2\n-PORT="1"',
      },
    ];
    const text = await told(command("h4-activate", activate(), activate(), drift));
    expect(text).toBe(`h4
  service: failed: ModuleNotFoundError: psutil → running
  /etc/ringrift/node.conf: edited on the host
    -CLUSTER_TOKEN=(hidden)
    -WEBHOOK=(hidden)
    -PORT="1"`);
  });

  it("groups hosts with the same change, and leaves out waiting hosts", async () => {
    const drift = [{ what: "service", want: "running", is: "stopped" }];
    const stopped = (name: string) => command(`${name}-activate`, activate(), activate(), drift);
    const waiting = event("create", `${HOST}h9-activate`, null, { stdin: '{"waiting":"held"}' });
    expect(await told(stopped("h2"), stopped("h1"), waiting)).toBe(
      "h1, h2\n  service: stopped → running",
    );
  });

  it("stays short when every host has different values", async () => {
    const names = Array.from({ length: 40 }, (_, index) => `gpu-${index + 10}`);
    const events = names.map((name, index) => {
      const own = { name, advertise: `192.0.2.${index}` };
      return command(`${name}-activate`, activate(own), activate({ ...own, port: 8780 + index }));
    });
    const text = await told(...events);
    expect(text).toMatch(/^gpu-10, gpu-11, .* and 28 more \(similar; shown: gpu-10\)\n/);
    expect(text.split("\n").length).toBeLessThan(10);
  });

  it("names other resources without their secrets", async () => {
    const record = "urn:pulumi:prod::p2p::cloudflare:index/dnsRecord:DnsRecord::gpu-7";
    const tunnel = "urn:pulumi:prod::p2p::cloudflare:index/tunnel:Tunnel::gpu-7";
    const [before, after] = ["old.example.com", "new.example.com"].map((content) => ({ content }));
    const own = { tunnelSecret: { ...SECRET, ciphertext: "[secret]" }, name: "gpu-7" };
    expect(
      await told(
        event("update", record, before ?? null, after ?? null),
        event("update", tunnel, { ...own, tunnelSecret: "planted" }, own),
        event("same", record, own, own),
        event("delete", record, own, null),
      ),
    ).toBe(`DnsRecord gpu-7
  content: old.example.com → new.example.com
Tunnel gpu-7
  tunnelSecret: (hidden) → (secret)
DnsRecord gpu-7: deleted`);
  });
});
