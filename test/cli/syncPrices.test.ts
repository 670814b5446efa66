import { readInstances } from "../../cli/shared/providerLists/readList";
import { decideInstances } from "../../cli/sync/decideInstances";
import { editEntries } from "../../cli/sync/editEntries";
import { loadInventory } from "../../hosts/inventory";
import { type ProviderName } from "../../hosts/providers";

const ADDRESS = "203.0.113.7";
const file = (provider: string, more = "") =>
  `hosts:\n  ${provider}-7:\n    ssh_host: ${ADDRESS}\n${more}    status: ready\n`;

function sync(provider: ProviderName, text: string, machines: object[], currency?: string) {
  const { fleet } = loadInventory(text, "hosts.yaml");
  if (!fleet) throw new Error("no fleet");
  const list = readInstances(provider, JSON.stringify(machines), "list");
  const options = { today: "2026-12-01", unlisted: undefined, enable: false, currency };
  const decision = decideInstances(provider, fleet, list, options);
  const edited = editEntries(text, decision.changes).text;
  return { ...decision, text: edited, price: /cost_per_hour: (.*)/.exec(edited)?.[1] };
}

const vast = (price: unknown, more = {}) => ({
  id: 7,
  actual_status: "running",
  dph_base: 0.1,
  dph_total: price,
  ...more,
});
const hourly = (location: string, net: string) => ({
  location,
  price_hourly: { net, gross: "9.9" },
  price_monthly: { net: "99", gross: "99" },
});
const hetzner = (more: object = { location: { name: "hel1" } }) => ({
  id: 7,
  status: "running",
  public_net: { ipv4: { ip: ADDRESS } },
  server_type: { prices: [hourly("sin", "0.0345000000"), hourly("hel1", "0.0200000000")] },
  ...more,
});

describe("fleet sync and prices", () => {
  it.each<[ProviderName, object, string | undefined]>([
    ["vast", vast(0.8021333333333334), "0.8021"],
    ["runpod", { id: "7", status: "RUNNING", cost: 0.35 }, "0.35"],
    ["runpod", { id: "7", desiredStatus: "RUNNING", costPerHr: "0.74" }, "0.74"],
    ["runpod", { id: "7", costPerHr: 0.74, adjustedCostPerHr: 0.69 }, "0.69"],
    ["lambda", { id: "7", status: "active", instance_type: { price_cents_per_hour: 149 } }, "1.49"],
    ["hetzner", hetzner(), "0.02 EUR"],
    ["hetzner", hetzner({ datacenter: { location: { name: "sin" } } }), "0.0345 EUR"],
    ["hetzner", hetzner({ location: { name: "ash" } }), undefined],
    ["vultr", { id: "7", status: "active", plan: "vc2-1c-1gb" }, undefined],
  ])("records the price at %s of %j as %s", (provider, machine, price) => {
    const first = sync(provider, file(provider), [machine]);
    expect(first.price).toBe(price);
    expect(sync(provider, first.text, [machine]).changes).toEqual([]);
  });

  it("changes only the price, and says so", () => {
    const text = file(
      "vast",
      "    vast_instance_id: 7\n    provider_scope: ours\n    cost_per_hour: 0.30 # bid\n",
    );
    expect(sync("vast", text, [vast(0.3)]).changes).toEqual([]);
    expect(sync("vast", text, [vast(0.42)])).toMatchObject({
      text: text.replace("0.30", "0.42"),
      changes: [{ reason: "its hourly price is 0.42" }],
    });
  });

  it.each([undefined, null, 0, -1, 1e30, "free", "1\nstatus: retired", [1], true])(
    "keeps the file's price if the list has %j",
    (price) => {
      expect(sync("vast", file("vast", "    cost_per_hour: 0.3\n"), [vast(price)]).price).toBe(
        "0.3",
      );
    },
  );

  it("takes a stopped machine's price only where it is that of a running one", () => {
    const stopped = vast(0.002, { actual_status: "stopped" });
    expect(sync("vast", file("vast", "    cost_per_hour: 0.3\n"), [stopped]).price).toBe("0.3");
    expect(sync("hetzner", file("hetzner"), [{ ...hetzner(), status: "off" }]).price).toBe(
      "0.02 EUR",
    );
  });

  it("keeps the team's price at Hetzner, whose list has only that of a new server", () => {
    const text = file("hetzner", "    cost_per_hour: 0.0074 EUR\n");
    expect(sync("hetzner", text, [hetzner()]).price).toBe("0.0074 EUR");
  });

  it("keeps the currency of a Hetzner account, also for new hosts", () => {
    const { text } = sync("hetzner", file("hetzner"), [hetzner()], "USD");
    const later = sync("hetzner", text, [hetzner(), { ...hetzner(), id: 8 }]);
    expect([later.price, later.changes]).toEqual(["0.02 USD", []]);
    expect(later.added.get("hetzner-8")).toMatchObject({ cost_per_hour: "0.02 USD" });
  });
});

describe("a machine at Vast.ai", () => {
  it("is still billed while it is frozen, so its host stays in use and gets its price", () => {
    const frozen = [vast(0.42, { actual_status: "frozen" })];
    const stopped = sync("vast", file("vast"), [vast(0.01, { actual_status: "stopped" })]).text;
    for (const text of [file("vast"), stopped])
      expect(sync("vast", text, frozen)).toMatchObject({
        text: expect.stringContaining("status: ready") as unknown,
        price: "0.42",
        remarks: ["vast-7: is frozen at Vast.ai, which still bills its GPU"],
      });
  });

  it.each([
    ["ssh", 31002, 31002],
    ["ssh", 31003, 31003],
    ["jupyter", 31002, 31002],
    ["jupyter", 20000, 31003],
  ])("with %s and the gateway's port %d in the file gets the port %d", (type, written, kept) => {
    const text = file("vast", `    ssh_port: ${written}\n`).replace(ADDRESS, "ssh4.vast.ai");
    const machine = vast(0.4, { ssh_host: "ssh4.vast.ai", ssh_port: 31002, image_runtype: type });
    expect(sync("vast", text, [machine]).text).toContain(`ssh_port: ${kept}\n`);
  });
});
