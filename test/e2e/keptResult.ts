/** A result that is reported while the leader's daemon is down. */

import { parse } from "yaml";
import { eventually } from "../eventually";
import { QUEUE_TRAINING, SERVICE, TRAINER } from "./hostCommands";
import { type SharedLab } from "./sharedLab";

const MODEL = `${SERVICE}/models/candidate_square8_2p.pth`;

/** Needs h4 as the leader and c2, converged with forwarders after `prepareTraining`. Leaves no model behind. */
export function keptResultTests(lab: SharedLab): void {
  it("answers at a node's own loopback address", async () => {
    const copy = await lab().on("h4", `cat ${SERVICE}/config/distributed_hosts.yaml`);
    const { hosts } = parse(copy) as { hosts: Record<string, { tailscale_ip: string }> };
    const health = await lab().on("h4", `curl -sf ${hosts["h4"]?.tailscale_ip}:8770/health`);
    expect(JSON.parse(health)).toMatchObject({ node_id: "h4" });
  });

  it("brings the leader a model whose training ended while its daemon was down", async () => {
    const fleet = lab();
    const seen = (host: string, command: string) =>
      eventually(async () => (await fleet.on(host, command)) || undefined, 300);
    await fleet.on("h4", QUEUE_TRAINING);
    const pid = await seen("c2", TRAINER);
    await fleet.on("c2", `kill -STOP ${pid}`);
    await fleet.on("h4", "sudo systemctl stop ringrift-p2p-node");
    await fleet.on("c2", `kill -CONT ${pid}`);
    await seen("c2", "grep -l candidate_ /opt/ringrift-p2p/paths/state/results/*.json");
    await fleet.on("h4", "sudo systemctl start ringrift-p2p-node");
    expect(await seen("h4", `cksum < ${MODEL}`)).toBe(await fleet.on("c2", `cksum < ${MODEL}`));
    for (const host of ["h4", "c2"]) await fleet.on(host, `rm ${MODEL}`);
  });
}
