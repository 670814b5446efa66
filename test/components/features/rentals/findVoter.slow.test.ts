/** The programs in start scripts, with stand-ins for the `tailscale` command and for tailscaled's HTTP proxy. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderStartScript } from "../../../../components/features/rentals/startScript";
import { sha256 } from "../../../../components/host/digest";

const CLIENT = 'def join(url, *rest): print("joined at", url, flush=True)';
const [VOTER, WORKER, SILENT, IMPOSTOR] = ["100.64.0.1", "100.64.0.2", "100.64.0.3", "100.64.0.4"];
const peer = (address: string, Tags?: string[]) => ({
  Online: true,
  TailscaleIPs: [address],
  Tags,
});

/** Runs the printed program until it has joined, or has said that it cannot. */
async function start(peers: readonly object[]) {
  const pin = sha256(CLIENT);
  const asked: string[] = [];
  const proxy = createServer(({ url = "" }, response) => {
    const { hostname } = new URL(url);
    asked.push(hostname);
    if (hostname === VOTER) response.end(CLIENT);
    else if (hostname === IMPOSTOR) response.end(`${CLIENT} `);
    else if (hostname !== SILENT) response.writeHead(404).end("it is no voter");
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const folder = mkdtempSync(join(tmpdir(), "find-voter-"));
  const status = JSON.stringify({ Peer: Object.fromEntries(peers.entries()) });
  writeFileSync(join(folder, "tailscale"), `#!/bin/sh\necho '${status}'`, { mode: 0o755 });
  const script = renderStartScript("aws", null, {
    entry: null,
    port: 8779,
    caFile: null,
    client: pin,
  });
  const [, program = ""] = /<<'ask.py'\n([^]*)\nask.py\n/.exec(script) ?? [];
  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const words = [program.replace("localhost:1055", address), "aws-1", "", "8779", ""];
  const child = spawn("python3", ["-c", ...words, pin], {
    env: { PATH: `${folder}:${process.env["PATH"]}` },
  });
  let log = "";
  child.stdout.on("data", (data) => {
    log += String(data);
    if (/^(joined at|no voter admits).*\n/m.test(log)) child.kill();
  });
  child.stdin.end("name:00");
  await once(child, "close");
  proxy.close().closeAllConnections();
  rmSync(folder, { recursive: true });
  return { log, asked };
}

it.each([[undefined], [["tag:servers"]], [["tag:vast-nodes"]]])(
  "joins at a voter with the tags %j, without waiting for a device that is silent",
  async (tags) => {
    const peers = [peer(SILENT, tags), peer(IMPOSTOR), peer(WORKER), peer(VOTER, tags)];
    const { log } = await start(peers);
    expect(log).toContain(`joined at http://${VOTER}:8779`);
    expect(log).not.toContain("timed out");
  },
);

it("asks nobody else if a tagged voter answers", async () => {
  const { asked } = await start([peer(WORKER), peer(VOTER, ["tag:p2p-voters"])]);
  expect(asked).toEqual([VOTER]);
});

describe("the log", () => {
  it("says that there is nobody to ask", async () => {
    const { log } = await start([{ ...peer(VOTER), Online: false }]);
    expect(log).toMatch(/^no voter admits this machine yet: 0 .*policy/);
  });

  it("has each refusal once", async () => {
    const { log } = await start([peer(WORKER), peer("100.64.0.9", ["tag:servers"])]);
    expect(log.match(/HTTP Error 404/g)).toHaveLength(1);
    expect(log).toContain("no voter admits this machine yet: 2 ");
  });
});
