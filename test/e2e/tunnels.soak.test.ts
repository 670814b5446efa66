import { randomBytes } from "node:crypto";
import { onLab } from "../onLab";
import { bootTunnelLab, isSettled, NODES, startTunnels, url, VOTERS, ZONE } from "./tunnelFleet";
import { type TunnelLab } from "./tunnelLab";

onLab("tunnels without forwarders", () => {
  let lab: TunnelLab;
  const fleet = () => lab.fleet;

  beforeAll(async () => {
    lab = await bootTunnelLab(false);
    await startTunnels(lab);
  });

  afterAll(async () => {
    await (lab as TunnelLab | undefined)?.down();
  });

  it("lead each name to its own node, also in a bare container, and the entry to a voter", async () => {
    const answers = await Promise.all(NODES.map((node) => lab.answers("h1", url(node), 200)));
    expect(answers).toEqual(NODES.map((node) => ({ [node]: 200 })));
    const entry = await lab.answers("h1", url("p2p"), 40);
    expect(Object.keys(entry).filter((node) => !VOTERS.includes(node))).toEqual([]);
  });

  it("allow only the P2P protocol's URL paths", async () => {
    const admin = `https://h2.${ZONE}/admin/clear_nat_blocked`;
    expect(await lab.answers("h1", admin)).toEqual({ "404": 1 });
  });

  it("accept every request while the service token is rotated", async () => {
    const stop = `/tmp/stop-${randomBytes(3).toString("hex")}`;
    const urls = ["h2", "c2", "p2p"].map(url).join(" ");
    const watching = fleet().lab.ssh("h1", `python3 /root/client.py watch ${stop} ${urls}`);
    lab.set(["accessGeneration"], 2);
    const first = await fleet().mustUp();
    expect(first).toMatch(/service token 1 stays valid until every host has token 2/);
    expect((await lab.state()).serviceTokens).toHaveLength(2);
    await fleet().mustUp();
    expect((await lab.state()).serviceTokens.map(({ name }) => name)).toEqual([
      expect.stringContaining(`p2p ${ZONE} 2 `),
    ]);
    await fleet().on("h1", `touch ${stop}`);
    const { asked, failures } = JSON.parse((await watching).stdout) as {
      asked: number;
      failures: string[];
    };
    expect(failures).toEqual([]);
    expect(asked).toBeGreaterThan(0);
    expect(await isSettled(lab)).toBe(true);
  });
});
