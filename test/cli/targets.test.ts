import { type StoredResource } from "../../cli/stack/state";
import { withCurrentUrns } from "../../cli/targets/arguments";

const HEAD = "urn:pulumi:prod::p2p::";
const FLEET = `${HEAD}p2p:components:Fleet::fleet`;
const ANY_FLEET = "--target=**p2p:components:Fleet::*";
const COMMAND = "p2p:components:P2pHost$command:remote:Command::";
const former = (name: string) => `${HEAD}${COMMAND}${name}`;
const moved = (urn: string, above = "") =>
  urn.replace(HEAD, () => `${HEAD}${above}p2p:components:Fleet$`);
const host = (name: string) => `${HEAD}p2p:components:P2pHost::${name}`;
const OWN = `${HEAD}command:local:Command::notify`;

const stored = (urn: string, more: Partial<StoredResource> = {}): StoredResource => ({
  urn,
  type: urn.split("::")[2]?.split("$").at(-1) ?? "",
  ...more,
});
const STACK = stored(`${HEAD}pulumi:pulumi:Stack::p2p-prod`);
const BEFORE = [
  STACK,
  ...["h1", "h2"].flatMap((name) => [
    stored(host(name), { parent: STACK.urn }),
    stored(former(`${name}-activate`), { parent: host(name) }),
  ]),
  stored(OWN, { parent: STACK.urn, dependencies: [former("h1-activate")] }),
];
const AFTER = [
  STACK,
  stored(FLEET),
  ...BEFORE.slice(1, -1).map(({ urn }) => stored(moved(urn))),
  stored(OWN),
];

const translate = (state: readonly StoredResource[], ...args: string[]) =>
  withCurrentUrns(args, () => JSON.stringify({ deployment: { resources: state } }));

/** Which of these URNs Pulumi selects with these arguments. */
function selected(args: readonly string[], urns: readonly string[]): string[] {
  const patterns = args.map((word) => {
    const text = word.replace(/^--[a-z-]+=/, "").replace(/[$.]/g, "\\$&");
    return new RegExp(`^${text.replace(/\*+/g, (stars) => (stars === "*" ? "[^:]*" : ".*"))}$`);
  });
  return urns.filter((urn) => patterns.some((pattern) => pattern.test(urn)));
}

describe("a former URN, on a stack that has the component", () => {
  const [old, now] = [former("h1-activate"), moved(former("h1-activate"))];

  it.each([
    [["--target", old], [`--target=${now}`]],
    [[`--target=${old}`], [`--target=${now}`]],
    [["-t", old], [`--target=${now}`]],
    [[`-t${old}`], [`--target=${now}`]],
    [[`-t=${old}`], [`--target=${now}`]],
    [
      ["-yft", old, "--diff"],
      ["-yf", `--target=${now}`, "--diff"],
    ],
    [["--replace", old], [`--replace=${now}`]],
    [["--target-replace", old], [`--target-replace=${now}`]],
    [["--exclude", old], [`--exclude=${now}`]],
    [["-x", old], [`--exclude=${now}`]],
    [
      ["-t", old, "--target-dependents"],
      [`--target=${now}`, "--target-dependents"],
    ],
  ])("is today's in %j", async (args, expected) => {
    expect(await translate(AFTER, ...args)).toEqual(expected);
  });

  it("stays a full URN if the state lacks it, so that Pulumi reports a typing error", async () => {
    expect(await translate(AFTER, "-t", former("h9"))).toEqual([`--target=${moved(former("h9"))}`]);
  });

  it("is found below a parent of the component", async () => {
    const nested = moved(old, "team:index:Site$");
    expect(await translate([stored(FLEET), stored(nested)], "-t", old)).toEqual([
      `--target=${nested}`,
    ]);
  });

  it.each([
    `${HEAD}${COMMAND}h1-*`,
    `${HEAD}p2p:components:P2pHost**::h1*`,
    `${HEAD}*:*:P2pHost::h2`,
    `urn:pulumi:*::*::p2p:components:P2pHost$**`,
    `**::${COMMAND}*-activate`,
    `${HEAD}**h2-*`,
    "**h1-*",
  ])("selects as a pattern what it did: %s", async (pattern) => {
    const urns = BEFORE.slice(1, -1).map(({ urn }) => urn);
    const expected = selected([pattern], urns).map((urn) => moved(urn));
    expect(expected).not.toEqual([]);
    const args = await translate(AFTER, `--target=${pattern}`);
    expect(
      selected(
        args,
        AFTER.map(({ urn }) => urn),
      ),
    ).toEqual(expected);
  });

  it.each([
    [["--target", now, "--replace", now]],
    [["-t", FLEET, "-t", OWN, "-t", "**h1-*"]],
    [["-t", `${HEAD}cloudflare:index/dnsRecord:DnsRecord::own`]],
    [["-m", `-t${old}`, "-stest", "--target"]],
  ])("leaves %j as it is", async (args) => {
    expect(await translate(AFTER, ...args)).toEqual(args);
  });
});

describe("on a stack that has had no up since", () => {
  const old = former("h1-activate");
  const both = (urn: string) => [urn, moved(urn, "**")];

  it.each([old, moved(old)])(
    "%s names the resource in the state and in the program",
    async (urn) => {
      const replaced = both(old).map((one) => `--replace=${one}`);
      expect(await translate(BEFORE, "--replace", urn)).toEqual(replaced);
    },
  );

  it("a new resource, and a pattern of today, are found in both places", async () => {
    for (const wanted of [former("h3-activate"), moved(former("h3-*"))]) {
      const urns = [former("h3-activate"), moved(former("h3-activate"))];
      expect(selected(await translate(BEFORE, "--exclude", wanted), urns)).toEqual(urns);
    }
  });

  it("the component is a target too, because it has to be created", async () => {
    expect(await translate(BEFORE, "-t", "**h1-*")).toEqual(["-t", "**h1-*", ANY_FLEET]);
    expect(await translate([], "-t", "**h1*")).toEqual(["-t", "**h1*", ANY_FLEET]);
    expect(await translate([STACK, stored(OWN)], "-t", OWN)).toEqual(["-t", OWN]);
  });

  it("--target-dependents does not reach the whole fleet through the component", async () => {
    const args = await translate(BEFORE, "-t", host("h1"), "--target-dependents");
    expect(args).not.toContain("--target-dependents");
    expect(
      selected(
        args,
        AFTER.map(({ urn }) => urn),
      ),
    ).toEqual([FLEET, moved(host("h1")), moved(old), OWN]);
  });
});

describe("the state", () => {
  it("is that of the run's stack and folder, and is read only if resources are named", async () => {
    const pulumi = jest.fn<string, string[]>(() => "{}");
    await withCurrentUrns(["--yes", "-s", "prod"], pulumi);
    expect(pulumi).not.toHaveBeenCalled();
    await withCurrentUrns(["-ysprod", "-C", "infra", "-t", OWN], pulumi);
    expect(pulumi.mock.calls).toEqual([["stack", "export", "--stack=prod", "--cwd=infra"]]);
  });

  it("counts as today's if it cannot be read", async () => {
    const args = await withCurrentUrns(["-t", host("h1")], () => Promise.reject(new Error("no")));
    expect(args).toEqual([`--target=${moved(host("h1"))}`]);
  });
});
