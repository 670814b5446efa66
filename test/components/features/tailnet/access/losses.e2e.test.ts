/** Draws policies, devices and changes, and compares the predicted losses with the filters of the lab's control server. */

import { BlockList } from "node:net";
import * as fc from "fast-check";
import { findLosses } from "../../../../../components/features/tailnet/access/losses";
import { TailnetPolicy } from "../../../../../components/features/tailnet/access/policy";
import { TailnetLoopback } from "../../../../lab/tailnet/loopback";

/** The first user is an admin, which only the control server knows. */
const USERS = ["operator@lab.example", "second@lab.example", "third@lab.example"];
const TAGS = ["tag:a", "tag:b", "tag:c"];
const PORTS = [1, 21, 22, 23, 80, 443, 8769, 8770, 8779, 8780, 65_535];
const LOGINS = ["root", "trainer", "autogroup:nonroot"];
const DEVICES = 6;

const some = <T>(item: fc.Arbitrary<T>, minLength = 1) =>
  fc.array(item, { minLength, maxLength: 3 });
const identity = fc.constantFrom(
  ...USERS,
  ...TAGS,
  "group:ops",
  "autogroup:member",
  "autogroup:tagged",
  "autogroup:admin",
);
const range = fc.constantFrom(
  "100.64.0.1",
  "100.64.0.5",
  "100.64.0.2/31",
  "100.64.0.0/10",
  "10.0.0.0/8",
);
const source = fc.oneof(identity, identity, range, fc.constantFrom("*", "alias", "ipset:set"));
const destination = fc.oneof(
  source,
  source,
  fc.constantFrom("autogroup:self", "autogroup:internet"),
);
/** Tailscale accepts `autogroup:self` only if all sources are people. */
const isValid = ({ src, dst }: { src: string[]; dst: string[] }): boolean =>
  !dst.join().includes("autogroup:self") || src.every((one) => /@|:(ops|member|admin)$/.test(one));
const sections = {
  groups: fc.record({ "group:ops": fc.subarray(USERS) }),
  hosts: fc.record({ alias: range }),
  ipsets: fc.record({ "ipset:set": some(fc.oneof(range, fc.constant("add host:alias"))) }),
  grants: some(
    fc
      .record({
        src: some(source),
        dst: some(destination),
        ip: some(
          fc.constantFrom("*", "22", "tcp:22", "tcp:*", "udp:80-443", "6:8770-8779", "icmp:*"),
        ),
      })
      .filter(isValid),
    0,
  ),
  acls: some(
    fc
      .record({
        action: fc.constant("accept"),
        proto: fc.constantFrom(undefined, "tcp", "17"),
        src: some(source),
        dst: some(
          fc
            .tuple(destination, fc.constantFrom("*", "22", "80,443", "1-8770"))
            .map((parts) => parts.join(":")),
        ),
      })
      .filter(isValid),
    0,
  ),
  ssh: some(
    fc
      .record({
        action: fc.constantFrom("accept", "check"),
        src: some(identity),
        dst: some(fc.constantFrom(...TAGS, "autogroup:self")),
        users: fc.subarray(LOGINS, { minLength: 1 }),
      })
      .filter(isValid),
    0,
  ),
};
const tags = fc.oneof(fc.constant<string[]>([]), fc.subarray(TAGS));
const scenario = fc.record({
  policy: fc.record(sections),
  edits: fc.record(sections, { requiredKeys: [] }),
  devices: fc.array(
    fc.record({ user: fc.constantFrom(...USERS), tags, newTags: fc.option(tags, { freq: 2 }) }),
    { minLength: DEVICES, maxLength: DEVICES },
  ),
});

/** What a device enforces, in Tailscale's own format. */
interface Filters {
  packets: {
    SrcIPs: string[];
    IPProto?: number[];
    DstPorts: { Ports: { First: number; Last: number } }[];
  }[];
  ssh: {
    principals: { nodeIP: string }[];
    sshUsers: Record<string, string>;
    action: { accept?: boolean };
  }[];
}

const addressOf = (index: number): string => `100.64.0.${index + 1}`;

function covers(sources: string[], address: string): boolean {
  const list = new BlockList();
  for (const [start = "", bits = "32"] of sources.map((one) => one.split("/")))
    if (!start.includes(":")) list.addSubnet(start, Number(bits));
  return list.check(address);
}

/** Lists what the filters let through from an address, as tailscaled applies them. */
function servicesIn({ packets, ssh }: Filters, from: string): string[] {
  const rules = packets.filter(({ SrcIPs }) => covers(SrcIPs, from));
  const ports = Object.entries({ tcp: 6, udp: 17 }).flatMap(([name, number]) =>
    PORTS.filter((port) =>
      rules.some(
        ({ IPProto, DstPorts }) =>
          (IPProto?.includes(number) ?? true) &&
          DstPorts.some(({ Ports }) => Ports.First <= port && port <= Ports.Last),
      ),
    ).map((port) => `${name}:${port}`),
  );
  const logins = LOGINS.flatMap((login) => {
    const rule = ssh.find(
      ({ principals, sshUsers }) =>
        principals.some(({ nodeIP }) => nodeIP === from) && (sshUsers[login] ?? sshUsers["*"]),
    );
    return rule ? [login, ...(rule.action.accept ? [`${login} unchecked`] : [])] : [];
  });
  return [...ports, ...logins];
}

let server: TailnetLoopback;
beforeAll(async () => void (server = await TailnetLoopback.start()));
afterAll(() => server.close());

async function allowed(policy: string, devices: object[]): Promise<Set<string>> {
  const filters = JSON.parse(
    await server.request("POST", "/lab/what-if", JSON.stringify({ policy, devices })),
  ) as Filters[];
  return new Set(
    filters.flatMap((own, to) =>
      filters.flatMap((_, from) =>
        from === to
          ? []
          : servicesIn(own, addressOf(from)).map((service) => `${from} → ${to} ${service}`),
      ),
    ),
  );
}

it("misses no loss, invents none, and is in doubt only about roles", async () => {
  const seen = { certain: 0, doubtful: 0 };
  const property = fc.property(scenario, async ({ policy, edits, devices }) => {
    const tagOwners = Object.fromEntries(TAGS.map((tag) => [tag, []]));
    const [before = "", after = ""] = [policy, { ...policy, ...edits }].map((one) =>
      JSON.stringify({ ...one, tagOwners }),
    );
    const peers = devices.map(({ user, tags }, index) => ({
      name: String(index),
      user,
      tags,
      addresses: [addressOf(index)],
      runsSsh: true,
    }));
    const retagged = peers.map((peer, index) => ({
      ...peer,
      tags: devices[index]?.newTags ?? peer.tags,
    }));
    const onServer = (all: typeof peers) => all.map(({ user, tags }) => ({ user, tags }));
    const kept = await allowed(after, onServer(retagged));
    // A login that no rule names is predicted as one of the other users.
    const isNamed = (line: string) =>
      !line.includes("trainer") || (before + after).includes("trainer");
    const lost = [...(await allowed(before, onServer(peers)))].filter(
      (line) => !kept.has(line) && isNamed(line),
    );

    const changed = new Map(retagged.map((peer) => [peer.name, peer]));
    const losses = findLosses(
      {
        before: new TailnetPolicy(before, "before"),
        after: new TailnetPolicy(after, "after"),
        changed,
      },
      peers,
    );
    const [certain = [], doubtful = []] = [false, true].map((hasDoubt) =>
      losses
        .filter(({ questions }) => questions.length > 0 === hasDoubt)
        .flatMap(({ from, to, ports, logins }) => {
          const services = [
            ...ports.flatMap(({ protocol, first, last }) =>
              PORTS.filter((port) => first <= port && port <= last).map(
                (port) => `${protocol}:${port}`,
              ),
            ),
            ...logins.map(({ login, isUnchecked }) => (isUnchecked ? `${login} unchecked` : login)),
          ];
          const pairs = from.flatMap((one) =>
            to.filter((other) => other !== one).map((other) => `${one} → ${other}`),
          );
          return pairs.flatMap((pair) => services.map((service) => `${pair} ${service}`));
        }),
    );
    expect(certain.sort()).toEqual(lost.filter((line) => !doubtful.includes(line)).sort());
    expect(
      losses
        .flatMap(({ questions }) => questions)
        .filter((one) => !one.includes("autogroup:admin")),
    ).toEqual([]);
    seen.certain += certain.length;
    seen.doubtful += doubtful.length;
  });
  await fc.assert(property, {
    seed: Number(process.env["SEED"] ?? 1),
    numRuns: Number(process.env["CASES"] ?? 300),
  });
  expect(seen.certain).toBeGreaterThan(seen.doubtful);
});
