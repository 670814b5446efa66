/** During an upgrade, forwarders of 0.13.0 and today's talk to each other. */

import * as path from "node:path";
import { eventually } from "../../../eventually";
import { answers, certified, type NodeOptions, without, writeSecretFile } from "./certified";
import { cleanUp, edge, type Edge, identityOf, temporaryFolder } from "./forwarders";
import { releasedForwarder, withHistory as it } from "./released";

jest.setTimeout(240_000);
afterEach(cleanUp);

/** A node of 0.13.0. In the mode `both` it also has the shared secret, and signs its request for the upgrade to TLS. */
async function released(name: string, mode: "both" | "required"): Promise<NodeOptions> {
  const folder = temporaryFolder();
  const write = (file: string, text: string) => {
    writeSecretFile(path.join(folder, file), text);
    return path.join(folder, file);
  };
  const { text, roots } = await identityOf(name);
  const identity = { mode, file: write("identity", text), roots: write("roots", roots) };
  const secretFile = write("secret", "a fleet secret of an earlier release\n");
  return { options: { program: releasedForwarder() }, own: { identity, secretFile } };
}

describe.each(["required", "both"] as const)("a forwarder of 0.13.0 in the mode %s", (mode) => {
  it("exchanges requests with today's directly, through a tunnel, and over either one's relay", async () => {
    let front!: Edge;
    const tunnel = async (inbound: number) => {
      front = await edge(inbound);
      return { cloudflare: `https://localhost:${front.port}` };
    };
    const role = "voter";
    const { nodes } = await certified(
      {
        older: { role, ...(await released("older", mode)) },
        newer: { role, paths: tunnel },
        hiddenOlder: {
          role,
          ...(await released("hiddenOlder", mode)),
          paths: () => ({ relay: ["newer"] }),
        },
        hiddenNewer: { paths: () => ({ relay: ["older"] }) },
      },
      { own: () => ({ caFile: front.certificate }) },
    );
    for (const [name, from] of Object.entries(nodes))
      for (const to of Object.keys(nodes).filter((other) => other !== name)) {
        await answers(from, to);
        const request = { method: "POST", path: "/gossip", body: "x".repeat(300_000) };
        const { body } = await from.ask(to, request);
        expect([name, to, JSON.parse(body)]).toMatchObject([
          name,
          to,
          { from: from.address, length: 300_000 },
        ]);
      }
    const start = { method: "POST", path: "/start_job" };
    expect((await nodes.hiddenNewer.ask("older", start)).status).toBe(403);
  });
});

it.each(["voter", "worker"])("a list of nodes is fetched while the %s has 0.13.0", async (old) => {
  const version = async (name: string) => (name === old ? await released(name, "required") : {});
  const { nodes, entries } = await certified({
    voter: { role: "voter", ...(await version("voter")) },
    worker: await version("worker"),
    gone: {},
  });
  await nodes.voter.install({ entries: without(entries, "gone"), serial: 2 });
  const peers = await eventually(async () => {
    const status = await nodes.worker.forwarder.status();
    return status.identity?.serial === 2 ? Object.keys(status.peers) : undefined;
  });
  expect(peers).toEqual(["voter"]);
});
