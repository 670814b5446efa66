import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { renderStartScript } from "../../../components/features/rentals/startScript";
import { silent } from "../../../lab/fleet/progress";
import { fillTailnetCache, labTailscaleVersion } from "../../../lab/fleet/tailnetCache";
import { until } from "../../../lab/fleet/until";
import { Box } from "../../components/host/box";
import { describeUnless } from "../../skip";

const URL = "http://127.0.0.1:8081";
const API_KEY = "tskey-api-1";
const obstacle = Box.obstacle();

/** The real tailscale, in an empty container without access to other networks. */
describeUnless(obstacle)("the start script of a rented container", () => {
  let box: Box;
  let script: string;

  beforeAll(async () => {
    const cache = await fillTailnetCache(silent);
    const version = labTailscaleVersion();
    const archive = `tailscale_${version}_${process.arch === "arm64" ? "arm64" : "amd64"}.tgz`;
    const stable = join(cache.mirror, "stable");
    const sum = readFileSync(join(stable, `${archive}.sha256`), "utf8").slice(0, 64);
    script = renderStartScript("vast", {
      version,
      sha256: { x86_64: sum, aarch64: sum },
      mirror: "http://127.0.0.1:8082",
      loginServer: URL,
    });
    box = await Box.create();
    const config = {
      listen: "127.0.0.1:8081",
      url: URL,
      derpListen: "127.0.0.1:8443",
      stunListen: "127.0.0.1:3478",
      tailnet: "lab.example",
      domain: "lab.ts.net",
      user: "operator@lab.example",
      apiKeys: [API_KEY],
      oauthClients: [],
    };
    box.sh("cat > /run/config.json", JSON.stringify(config));
    // tailscaled stays idle if there is only a loopback interface.
    box.sh(
      "ip link add d0 type veth peer name d1 && ip addr add 192.0.2.2/24 dev d0 && ip link set d1 up && ip link set d0 up && ip route add default via 192.0.2.1",
    );
    box.sh(
      `cp ${cache.server} /run/server && mkdir /run/stable && cp ${stable}/${basename(archive)} /run/stable/ && cd /run && (setsid ./server -config config.json -ready ready > server.log 2>&1 < /dev/null & setsid python3 -m http.server --bind 127.0.0.1 8082 > /dev/null 2>&1 < /dev/null &)`,
    );
    expect(await until(() => has("test -e /run/ready"), 60_000)).toBe(true);
  });
  afterAll(() => box.destroy());

  const has = (command: string): boolean => {
    try {
      box.sh(command);
      return true;
    } catch {
      return false;
    }
  };
  const api = (method: string, path: string, body: object) =>
    JSON.parse(
      box.sh(
        `curl -fsS -u ${API_KEY}: -X ${method} -H 'content-type: application/json' --data @- ${URL}/api/v2/tailnet/-/${path}`,
        JSON.stringify(body),
      ),
    ) as { key: string };
  const start = (id: string, key: string) =>
    box.sh(`CONTAINER_ID=${id} P2P_TAILNET_KEY=${key} sh -s`, script);
  const self = () => {
    const { Self } = JSON.parse(box.sh("tailscale status --json --peers=false")) as {
      Self: { ID: string; HostName: string; Tags: string[] };
    };
    return { ID: Self.ID, HostName: Self.HostName, Tags: Self.Tags };
  };
  const joined = () => has("tailscale status --peers=false");

  it("joins once under the instance's name, and reconnects without the key", async () => {
    api("POST", "acl", {
      tagOwners: { "tag:vast-nodes": ["autogroup:admin"] },
      acls: [{ action: "accept", src: ["*"], dst: ["*:*"] }],
    });
    const create = {
      reusable: true,
      ephemeral: false,
      preauthorized: true,
      tags: ["tag:vast-nodes"],
    };
    const { key } = api("POST", "keys", { capabilities: { devices: { create } } });
    start("4711003", key);
    expect(await until(joined, 90_000)).toBe(true);
    const first = self();
    expect(first).toMatchObject({ HostName: "vast-4711003", Tags: ["tag:vast-nodes"] });

    // A second start while it is running has no effect.
    const daemons = () => box.sh("pgrep -c -x tailscaled").trim();
    start("4711003", "");
    expect(
      await until(() => has("grep -q 'joined as vast-4711003' /var/log/p2p-start.log"), 60_000),
    ).toBe(true);
    expect(daemons()).toBe("1");
    // The container starts again after a stop: the state alone restores the same device.
    box.sh(
      "for id in $(pgrep -x sh) $(pgrep -x tailscaled); do [ $id = $$ ] || kill -9 $id; done; rm /var/log/p2p-start.log",
    );
    expect(joined()).toBe(false);
    start("4711003", "");
    expect(await until(joined, 60_000)).toBe(true);
    expect(self()).toEqual(first);

    box.sh("cat > /run/needle", key);
    expect(has("grep -rqFf /run/needle /var/log /var/lib/p2p-start /run/tailscale")).toBe(false);
    const daemon = "/proc/$(pgrep -x tailscaled)";
    expect(has(`cat /proc/[0-9]*/cmdline ${daemon}/environ | grep -qaFf /run/needle`)).toBe(false);
  });

  it("is within Vast.ai's limit, and one shell word as a start command of RunPod", () => {
    const options = {
      version: "1.106.7",
      mirror: null,
      loginServer: null,
      sha256: { x86_64: "a".repeat(64), aarch64: "b".repeat(64) },
    };
    expect(renderStartScript("vast", options).length).toBeLessThanOrEqual(4048);
    const command = renderStartScript("runpod", options);
    expect(command).toMatch(/^bash -c '[^'\n]*'\n$/);
    const text = Buffer.from(/echo (\S+)/.exec(command)?.[1] ?? "", "base64").toString();
    expect(text).toMatch(/id="\$\{RUNPOD_POD_ID:-\}"[^]*\|\| exec \/start\.sh\n/);
    for (const shell of ["sh", "bash"])
      expect(spawnSync(shell, ["-n"], { input: text }).status).toBe(0);
  });
});
