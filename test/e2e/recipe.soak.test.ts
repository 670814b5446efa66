/** One run sets up tailnet, tunnels and alerts, with the installed package and the real CLI. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { installPackage } from "../package/installed";
import { type Summary } from "./meshLab";
import { type Receiver } from "./receiver";
import { TailnetLab } from "./tailnetLab";
import { HUBS, Tutorial } from "./tutorial";

const MINUTES = 60_000;
jest.setTimeout(30 * MINUTES);

const INIT = [
  "pulumi login s3://BUCKET",
  "npx fleet init --from ~/.ssh/config --hosts 'hub-*' --repository https://HOST/RingRift.git",
];
const DEPLOY = [
  "npx fleet secrets --create-stack",
  "pulumi config set --path p2p:cloudflare.accountId ACCOUNT_ID",
  "pulumi config set --path p2p:cloudflare.zone example.com",
  "pulumi config set --secret cloudflare:apiToken",
  "pulumi config set --secret tailscale:apiKey",
  "pulumi config set --secret p2p:slackWebhook",
  "pulumi config set --secret p2p:watchdogUrl",
  "npx fleet pin tailscale cloudflared prometheus alertmanager",
  "npx fleet secrets",
  "npx fleet trust --all",
  "npx fleet up",
];

onLab("a fleet with every setting made before its first run", () => {
  const installation = mkdtempSync(join(tmpdir(), "installed-"));
  const tutorial = new Tutorial(HUBS, true);
  let receiver: Receiver;
  let printed: string;

  beforeAll(async () => {
    installPackage(installation);
    await tutorial.start(installation);
    const { reader } = tutorial;
    receiver = await tutorial.useMonitors();

    await reader.paste(...INIT);
    tutorial.useTailnet();
    tutorial.useCloudflare();
    printed = await reader.paste(...DEPLOY);
  });
  afterAll(async () => {
    (receiver as Receiver | undefined)?.stop();
    await tutorial.down();
    rmSync(installation, { recursive: true });
  });

  it("gives a green fleet with one up, and leaves nothing for a second", async () => {
    const { fleet, reader } = tutorial;
    expect(printed.match(/^Fleet: \w+/gm)?.at(-1)).toBe("Fleet: green");
    expect(await fleet.leadership(HUBS)).toEqual({ leaders: ["hub-1"], granted: true });
    await reader.paste("npx fleet preview --expect-no-changes");
  });

  it("connects the hosts over the tailnet, and through their tunnels", async () => {
    const { fleet } = tutorial;
    const devices = await new TailnetLab(fleet).devices();
    for (const host of HUBS) expect(devices[host]?.tags).toContain("tag:p2p-voters");

    const wanted = ["tailscale", "cloudflare"];
    let paths: string[][] = [];
    const allWork = async () => {
      const answer = await fleet.on("hub-1", "curl -sf 127.0.0.1:8778/summary");
      const { watched } = JSON.parse(answer) as Summary;
      paths = ["hub-2", "hub-3"].map((peer) => {
        const { active = "", up = [] } = watched[peer] ?? {};
        return wanted.filter((path) => path === active || up.includes(path));
      });
      return paths.every((working) => working.length === wanted.length);
    };
    await until(allWork, 5 * MINUTES, 2_000);
    expect(paths).toEqual([wanted, wanted]);
  });

  it("calls the dead man's switch, and sends an alert when a host's daemon stops", async () => {
    expect(await until(() => receiver.told("/watchdog").length > 0, 10 * MINUTES)).toBe(true);
    await tutorial.fleet.on("hub-3", "systemctl stop ringrift-p2p-node");
    const message = await receiver.heard("/slack", /DaemonNotRunning/, 15 * 60);
    expect(`${message?.title} ${message?.text}`).toContain("hub-3");
  });

  it("keeps every credential in the stack's file, encrypted", () => {
    const { reader } = tutorial;
    const settings = readFileSync(join(reader.project, "Pulumi.prod.yaml"), "utf8");
    for (const [name, value] of Object.entries(reader.secrets)) {
      expect(settings).toMatch(new RegExp(`${name}:\\s+secure: `));
      expect(settings + printed).not.toContain(value);
    }
  });
});
