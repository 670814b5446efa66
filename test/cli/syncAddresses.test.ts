import { readInstances } from "../../cli/shared/providerLists/readList";
import { decideInstances } from "../../cli/sync/decideInstances";
import { editEntries } from "../../cli/sync/editEntries";
import { leftAtFormerAddresses } from "../../cli/sync/formerAddresses";
import { loadInventory } from "../../hosts/inventory";

const OLD = "203.0.113.7";
const NEW = "203.0.113.9";
const file = (ssh: string, direct: string) =>
  `hosts:\n  h:\n    ssh_host: ${ssh}\n    p2p_public_host: ${direct}\n    hetzner_id: 7\n`;

function sync(text: string) {
  const { fleet } = loadInventory(text, "hosts.yaml");
  if (!fleet) throw new Error("no fleet");
  const machines = [{ id: 7, status: "running", public_net: { ipv4: { ip: NEW } } }];
  const list = readInstances("hetzner", JSON.stringify(machines), "list");
  const options = { today: "2026-12-01", unlisted: undefined, enable: false };
  const { changes, remarks } = decideInstances("hetzner", fleet, list, options);
  return { text: editEntries(text, changes).text, remarks };
}

describe("a machine with a new address", () => {
  it("takes p2p_public_host along, unless that is another address", () => {
    expect(sync(file(OLD, OLD)).text).toBe(file(NEW, NEW));
    expect(sync(file(OLD, "10.0.0.7")).text).toBe(file(NEW, "10.0.0.7"));
  });

  it("is named if SSH goes through the tailnet", () => {
    expect(sync(file("100.64.0.7", OLD)).remarks).toEqual([
      "h: its p2p_public_host is not the address that Hetzner lists",
    ]);
  });

  it("has every other key with the old one named", () => {
    const text = `${file(NEW, NEW)}    worker_url: http://${OLD}:8765
  g: { ssh_host: ${OLD}7, ssh_jump: "root@${OLD}:22" }
`;
    expect(leftAtFormerAddresses(text, [["h", OLD]])).toEqual([
      `h: its former address ${OLD} is still in hosts.h.worker_url, hosts.g.ssh_jump`,
    ]);
  });

  it("leaves a gateway to the hosts that still use it", () => {
    const text = `${file(NEW, NEW)}  g: { ssh_host: ${OLD}, p2p_public_host: ${OLD} }\n`;
    expect(leftAtFormerAddresses(text, [["h", OLD]])).toEqual([]);
  });
});
