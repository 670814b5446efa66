import { readInstances } from "../../cli/shared/providerLists/readList";
import { type ProviderName } from "../../hosts/providers";
import { type Instance } from "../../hosts/providers/instance";

const read = (provider: ProviderName, ...pages: unknown[]) =>
  readInstances(provider, pages.map((page) => JSON.stringify(page)).join("\n"), "list");
const first = (provider: ProviderName, page: unknown) => read(provider, page).instances[0];
const machine = (changes: Partial<Instance>): Instance => ({
  id: "42",
  state: "up",
  word: "running",
  endpoints: [],
  user: undefined,
  ...changes,
});

const VAST = {
  id: 42,
  actual_status: "running",
  intended_status: "running",
  image_runtype: "ssh_direc ssh_proxy",
  ssh_host: "ssh4.example.com",
  ssh_port: 31003,
  public_ipaddr: "203.0.113.7 ",
  ports: { "22/tcp": [{ HostPort: "40003" }] },
};
const GATEWAY = { host: "ssh4.example.com", port: 31003 };

describe("readInstances", () => {
  it("reads each provider's SSH address", () => {
    expect(first("vast", [VAST])).toEqual(
      machine({
        endpoints: [
          { host: "203.0.113.7", port: 40003 },
          { ...GATEWAY, otherPort: 31004 },
        ],
      }),
    );
    const jupyter = { ...VAST, ports: null, image_runtype: "jupyter_proxy" };
    expect(first("vast", [jupyter])?.endpoints).toEqual([
      { ...GATEWAY, port: 31004, otherPort: 31003 },
    ]);
    const direct = { host: "203.0.113.8", port: 34446, username: "root" };
    expect(first("runpod", { pods: [{ id: "ab12", status: "RUNNING", ssh: { direct } }] })).toEqual(
      machine({ id: "ab12", word: "RUNNING", endpoints: [{ host: "203.0.113.8", port: 34446 }] }),
    );
    const older = { id: "ab12", desiredStatus: "RUNNING", publicIp: "203.0.113.8" };
    expect(first("runpod", [{ ...older, portMappings: { "22": 34446 } }])?.endpoints).toEqual([
      { host: "203.0.113.8", port: 34446 },
    ]);
    const vultr = { id: "0b7c", main_ip: "198.51.100.4", status: "active" };
    expect(first("vultr", { instances: [vultr], meta: { links: { next: "" } } })).toEqual(
      machine({ id: "0b7c", word: "active", endpoints: [{ host: "198.51.100.4", port: null }] }),
    );
    const both = { ipv4: { ip: "198.51.100.5" }, ipv6: { ip: "2001:db8:1::/64" } };
    expect(first("hetzner", [{ id: 42, status: "running", public_net: both }])).toEqual(
      machine({
        endpoints: [
          { host: "198.51.100.5", port: null },
          { host: "2001:db8:1::1", port: null },
        ],
      }),
    );
    expect(
      first("lambda", { data: [{ id: "0a1b", ip: "198.51.100.6", status: "active" }] }),
    ).toEqual(
      machine({
        id: "0a1b",
        name: "198-51-100-6",
        word: "active",
        endpoints: [{ host: "198.51.100.6", port: null }],
        user: "ubuntu",
      }),
    );
    const network = [{ public_ip_address: { address: "198.51.100.8/32" } }];
    const nebius = {
      metadata: { id: "computeinstance-x" },
      status: { state: "RUNNING", network_interfaces: network },
    };
    expect(first("nebius", { items: [nebius] })).toEqual(
      machine({
        id: "computeinstance-x",
        word: "RUNNING",
        endpoints: [{ host: "198.51.100.8", port: null }],
      }),
    );
    const aws = {
      InstanceId: "i-0abc",
      State: { Name: "running" },
      PublicIpAddress: "198.51.100.7",
    };
    expect(first("aws", { Reservations: [{ Instances: [aws] }] })).toEqual(
      machine({ id: "i-0abc", endpoints: [{ host: "198.51.100.7", port: null }] }),
    );
  });

  it("reads partial lists, and the format of the providers' own clients", () => {
    const machines = ["i-1", "i-2"].map((InstanceId) => ({
      InstanceId,
      State: { Name: "running" },
    }));
    const ids = ["i-1", "i-2"];
    // --query 'Reservations[].Instances[]', and with [*] in both places.
    for (const cut of [machines, machines.map((one) => [one])])
      expect(read("aws", cut).instances.map(({ id }) => id)).toEqual(ids);
    const ports = [
      { ip: "100.65.0.9", isIpPublic: false, privatePort: 8888, publicPort: 60001 },
      { ip: "203.0.113.8", isIpPublic: true, privatePort: 22, publicPort: 34446 },
    ];
    const pod = { id: "ab12", desiredStatus: "RUNNING", runtime: { ports } };
    // runpod.get_pods(), and the GraphQL response that it is built from.
    for (const page of [[pod], { data: { myself: { pods: [pod] } } }])
      expect(first("runpod", page)).toMatchObject({
        state: "up",
        endpoints: [{ host: "203.0.113.8", port: 34446 }],
      });
    expect(first("runpod", [{ ...pod, runtime: null }])?.endpoints).toEqual([]);
  });

  const WORDS: Readonly<Record<ProviderName, Readonly<Record<string, string>>>> = {
    vast: {
      up: "running",
      coming: "created loading rebooting",
      stopped: "stopped exited",
      paused: "frozen",
      lost: "unknown offline",
    },
    runpod: {
      up: "RUNNING",
      coming: "PROVISIONING STARTING",
      stopped: "EXITED ERROR",
      gone: "TERMINATED",
    },
    vultr: { up: "active", coming: "pending resizing", stopped: "suspended" },
    hetzner: {
      up: "running",
      coming: "initializing starting migrating rebuilding",
      stopped: "stopping off",
      lost: "unknown",
      gone: "deleting",
    },
    lambda: {
      up: "active",
      coming: "booting",
      lost: "unhealthy",
      gone: "terminating terminated preempted",
    },
    nebius: {
      up: "RUNNING",
      coming: "CREATING UPDATING STARTING",
      stopped: "STOPPING STOPPED",
      lost: "ERROR",
      gone: "DELETING",
    },
    aws: {
      up: "running",
      coming: "pending",
      stopped: "stopping stopped",
      gone: "shutting-down terminated",
    },
  };
  const pageOf: Readonly<Record<ProviderName, (word: string) => unknown>> = {
    vast: (actual_status) => [{ id: 1, actual_status }],
    runpod: (status) => ({ pods: [{ id: "a", status }] }),
    vultr: (status) => ({ instances: [{ id: "a", status, power_status: "running" }] }),
    hetzner: (status) => [{ id: 1, status }],
    lambda: (status) => ({ data: [{ id: "a", status }] }),
    nebius: (state) => ({ items: [{ metadata: { id: "a" }, status: { state } }] }),
    aws: (Name) => ({ Reservations: [{ Instances: [{ InstanceId: "i-1", State: { Name } }] }] }),
  };
  it.each(Object.keys(WORDS) as ProviderName[])("knows every state of %s", (provider) => {
    const found = Object.entries(WORDS[provider]).flatMap(([state, words]) =>
      words.split(" ").map((word) => [word, first(provider, pageOf[provider](word))?.state, state]),
    );
    expect(found.filter(([, is, should]) => is !== should)).toEqual([]);
    expect(first(provider, pageOf[provider]("brand-new"))).toMatchObject({
      state: undefined,
      word: "brand-new",
    });
  });

  it("uses the intended state when there is no current one, and the worst of Vultr's three", () => {
    const state = (changes: object) => first("vast", [{ ...VAST, ...changes }])?.state;
    expect(state({ actual_status: null })).toBe("coming");
    expect(state({ actual_status: null, intended_status: "stopped" })).toBe("stopped");
    const vultr = { id: "a", status: "active", power_status: "stopped", server_status: "ok" };
    expect(first("vultr", { instances: [vultr] })).toMatchObject({ state: "stopped" });
  });

  it("ignores a missing or invalid address", () => {
    const ssh = { direct: null };
    expect(first("runpod", { pods: [{ id: "a", status: "EXITED", ssh }] })?.endpoints).toEqual([]);
    expect(first("vultr", { instances: [{ id: "a", main_ip: "0.0.0.0" }] })?.endpoints).toEqual([]);
    const broken = { id: 1, public_ipaddr: "203.0.113.7", ssh_host: "a b; rm", ssh_port: 99999 };
    expect(first("vast", [broken])?.endpoints).toEqual([]);
  });

  it("joins pages, and detects a missing page or a missing list of Vultr's two", () => {
    const page = (kind: string, id: string, next: string) => ({
      [kind]: [{ id, status: "active" }],
      meta: { total: 2, links: { next, prev: "" } },
    });
    const [first, last] = [page("instances", "a", "bmV4dA=="), page("instances", "b", "")];
    const metal = { bare_metals: null, meta: { total: 0 } };
    const whole = read("vultr", first, last, metal);
    expect([whole.instances.map(({ id }) => id), whole.isComplete]).toEqual([["a", "b"], true]);
    expect(read("vultr", first, metal).isComplete).toBe(false);
    expect(read("vultr", first, last).isComplete).toBe(false);
    expect(read("aws", { Reservations: [], NextToken: "x" }).isComplete).toBe(false);
  });

  it("skips entries without an ID, and marks such a list as incomplete", () => {
    expect(read("hetzner", [{ status: "running" }, null, { id: 1 }])).toMatchObject({
      isComplete: false,
      gaps: [{ reason: "2 of its entries have no ID" }],
      instances: [{ id: "1" }],
    });
  });

  const why = (text: string) => {
    try {
      return readInstances("vast", text, "list");
    } catch (error) {
      return (error as Error).message;
    }
  };
  it("never takes an error for an empty list, and prints no secret from it", () => {
    expect(why("[]")).toEqual({ instances: [], isComplete: true, gaps: [] });
    expect(why(" \n")).toBe("list is empty, not a list of machines");
    expect(why("<!DOCTYPE html><p>502")).toBe("list is an HTML page, not a list of machines");
    expect(why('[{"id":1}')).toBe("list is no JSON, not a list of machines");
    expect(why("{}")).toBe("list is not a list of Vast.ai's machines");
    expect(why('{"error":"key 0123456789abcdef0123456789abcdef is wrong"}')).toBe(
      "list is an error of Vast.ai, not a list of machines: key … is wrong",
    );
  });
});
