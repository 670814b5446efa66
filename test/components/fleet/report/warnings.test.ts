import { joinWarnings, notesOf } from "../../../../components/fleet/run/warnings";
import { type Facts } from "../../../../components/host/facts";
import { textsOf } from "../../../../components/host/notes/note";
import { renderActivate, renderPrepare } from "../../../../components/host/render";
import { type FirewallSpec } from "../../../../components/host/spec";
import { factsInOrder } from "../../../../lab/simulation/factsInOrder";
import { planOf } from "../../host/plans";

const FIREWALL: FirewallSpec = { ports: [8770], interfaces: ["lo"], ipv4: [], ipv6: [] };
const specs = (listen: string, firewall: FirewallSpec | null) => {
  const plan = planOf({ listen });
  const options = { inventory: null, clusterToken: null, firewall };
  return { prepare: renderPrepare(plan, options), activate: renderActivate(plan, options) };
};
const told = (changes: Partial<NonNullable<Facts["firewall"]>>): Facts => {
  const { prepare, activate } = specs("0.0.0.0", FIREWALL);
  const firewall = {
    able: true,
    backend: "nft" as const,
    state: "intact" as const,
    digest: null,
    boot: true,
    edits: null,
    managers: [],
  };
  return factsInOrder(prepare, activate, { firewall: { ...firewall, ...changes } });
};

describe("a daemon that others can reach", () => {
  const unable = told({ able: false, backend: null, state: "absent" });

  it("is reported when the host may lack the rules that the plan relies on", () => {
    expect(textsOf(notesOf(specs("0.0.0.0", FIREWALL), unable))).toEqual([
      "exposed: port 8770 listens on 0.0.0.0, and this container may not have a firewall",
    ]);
  });

  it("is not reported when it listens on loopback, has rules, or a finding already says it", () => {
    const notExposed = [expect.stringMatching(/^no firewall of ours: /)];
    expect(textsOf(notesOf(specs("127.0.0.1", FIREWALL), unable))).toEqual(notExposed);
    expect(textsOf(notesOf(specs("0.0.0.0", FIREWALL), told({})))).toEqual([]);
    expect(textsOf(notesOf(specs("0.0.0.0", FIREWALL), undefined))).toEqual([]);
    expect(textsOf(notesOf(specs("0.0.0.0", null), unable))).toEqual([]);
  });
});

describe("the warning before a first join", () => {
  const drift = [{ kind: "tailnet" as const, what: "tailnet hostname", want: "h4", is: "mine" }];
  const decision = { kind: "needed" as const, drift, nonce: "n" };
  const warned = (ours: boolean) => {
    const tailnet = { ours, joined: false, backend: "NeedsLogin", health: [] as string[] };
    return joinWarnings(decision, { tailnet } as Facts);
  };

  it("says that the system runs its own tailscaled", () => {
    expect(warned(true)).toEqual([]);
    expect(warned(false)).toContain("tailnet hostname: mine → h4");
  });
});

describe("notes about a host's firewall", () => {
  it("are empty when only ours is active", () => {
    expect(textsOf(notesOf(specs("127.0.0.1", FIREWALL), told({})))).toEqual([]);
  });

  it("name other active firewalls, which must allow the same addresses", () => {
    expect(
      textsOf(notesOf(specs("127.0.0.1", FIREWALL), told({ managers: ["ufw", "firewalld"] }))),
    ).toEqual([
      "ufw is active too: it must let in the same addresses as p2p:firewall, because our rules only block",
      "firewalld is active too: it must let in the same addresses as p2p:firewall, because our rules only block",
    ]);
  });

  it("keep asking for another firewall's rules, which every new host needs too", () => {
    const [note] = notesOf(specs("127.0.0.1", FIREWALL), told({ managers: ["ufw"] }));
    expect(note).toMatchObject({ short: "ufw is active too, and must admit the fleet" });
    expect(note).not.toHaveProperty("isBackground");
  });

  it("explain what it means that a container cannot have a firewall", () => {
    expect(textsOf(notesOf(specs("127.0.0.1", FIREWALL), told({ able: false })))).toEqual([
      expect.stringMatching(
        /^no firewall of ours: .*CAP_NET_ADMIN.*; its daemon is reached over the loopback alone.*; the daemon's health port \(its own \+ 2\) stays open/,
      ),
    ]);
  });
});
