import { withSharedLab } from "./sharedLab";

const VOTERS = ["h1", "h2", "h5"];
const HOSTS = [...VOTERS, "h6", "c2"];

withSharedLab("the program on a lab", { hosts: HOSTS, voters: VOTERS }, (lab) => {
  it("restarts no daemon when a worker is added, and only the hosts whose settings changed", async () => {
    const fleet = lab();
    await fleet.mustUp();
    const started = await fleet.startTimes(HOSTS);
    const restarted = async (): Promise<string[]> => {
      const now = await fleet.startTimes(HOSTS);
      return HOSTS.filter((host) => now[host] !== started[host]);
    };

    fleet.edit(["hosts", "w9"], {
      ssh_host: "10.77.0.99",
      ssh_host_key:
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f",
      ringrift_path: "~/ringrift/ai-service",
      status: "ready",
      p2p_enabled: true,
    });
    fleet.configure("p2p:policy", { maxUnreachable: "50%" });
    await fleet.mustUp();
    expect(await restarted()).toEqual([]);
    fleet.edit(["hosts", "h6", "p2p_port"], 8780);
    fleet.edit(["hosts", "c2", "p2p_port"], 8780);
    await fleet.mustUp();
    expect(await restarted()).toEqual(["h6", "c2"]);
    fleet.edit(["hosts", "c2", "p2p_port"], undefined);
    fleet.edit(["hosts", "h6", "p2p_port"], undefined);
    fleet.edit(["hosts", "w9"], undefined);
    await fleet.mustUp();
  });
});
