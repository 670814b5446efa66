/** `npm start` for an ordinary user. As root, the test becomes nobody, in a network that has only loopback. */

import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { canCreateNamespaces } from "../../lab/fleet/machineCheck";
import { read } from "../docs/pages";

/** The checkout and Node are mounted at $1 and $2, because they may be in a folder that only root can enter. */
const AS_NOBODY = `ip link set lo up && mount --rbind . "$1" && mount --rbind "$3" "$2" && cd "$1" &&
  PATH=$2/bin:$PATH setpriv --reuid 65534 --regid 65534 --clear-groups npm start --silent`;

const places = ["home", "checkout", "node"].map((name) => mkdtempSync(join(tmpdir(), `${name}-`)));
const [home = "", ...mountPoints] = places;
const temporary = join(home, "tmp");
let steps: string[];

beforeAll(() => {
  mkdirSync(temporary);
  for (const folder of [home, temporary]) chmodSync(folder, 0o777);
  const script = ["sh", "-c", AS_NOBODY, "-", ...mountPoints, join(process.execPath, "../..")];
  const [program = "", ...words] = canCreateNamespaces()
    ? ["unshare", "--mount", "--net", ...script]
    : ["npm", "start", "--silent"];
  // The variables of the user's own fleet must not reach the tour.
  const env = { PATH: process.env.PATH, HOME: home, TMPDIR: temporary, P2P_LIMIT: "h2" };
  const done = spawnSync(program, words, { cwd: projectRoot(), env, encoding: "utf8" });
  expect(done.status === 0 ? "" : `${done.status} ${done.stdout}${done.stderr}`).toBe("");
  steps = done.stdout.split(/^(?=\d\. )/m);
}, 600_000);

afterAll(() => {
  rmSync(home, { recursive: true });
  for (const folder of mountPoints) rmdirSync(folder);
});

it("shows the inventory, what is declared for it, drift, a deploy, an idle commit, the peers and a review", () => {
  expect(steps).toEqual(
    [
      /are simulated/,
      /hub-1:[^]*vast-1:/,
      /changed +5 /,
      /5 tailscale:TailnetKey[^]*6 cloudflare:DnsRecord[^]*6 cloudflare:ZeroTrustTunnelCloudflared\n/,
      /ExecStart=[^]*\[program:/,
      /hub-2: service: stopped[^]*Deployed main \(\w+\) to all 5 hosts/,
      /failed +1 runpod-1[^]*did not ask for work[^]*rolled back[^]*held +4 /,
      /127\.83\.139\.29:8770/,
      /vast-2:\s+joins as a worker[^]*tunnel vast-2: created/,
    ].map((pattern) => expect.stringMatching(pattern) as unknown),
  );
});

it("shows a tag, a policy rule and an ingress rule", () => {
  expect(steps[3]).toMatch(
    /with tag:hetzner-nodes[^]*"ip": \["tcp:8779"\][^]*hub-1\.fleet\.example → http:/,
  );
});

it("has no note and no warning, except for the idle commit", () => {
  const others = steps.filter((step) => !step.startsWith("6. "));
  expect(others.join("")).not.toMatch(/Notes?:|warning|yellow|unknown|Left out/);
});

it("prints the lines that the README shows", () => {
  const [, shown = "none"] = /^```console\n([^]*?)\n```$/m.exec(read("README.md")) ?? [];
  const lines = shown.split("\n").filter((line) => line !== "…");
  expect(steps.join("").split("\n")).toEqual(expect.arrayContaining(lines));
});

it("removes its project", () => {
  expect(readdirSync(temporary).filter((name) => name.startsWith("tour-"))).toEqual([]);
});
