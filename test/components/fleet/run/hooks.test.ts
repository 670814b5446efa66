import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Feature, Features, type RunStart } from "../../../../components/fleet/run/hooks";
import { readSettings } from "../../../../components/fleet/settings/fleetSettings";
import { sha256, shortened } from "../../../../components/host/digest";
import { quietly } from "../../mocks";
import { preview } from "../../preview";

// The feature's entries in the two lists.
jest.mock("../../../../components/program/features", () => ({
  FEATURES: [
    ...jest.requireActual<{ FEATURES: Feature[] }>("../../../../components/program/features")
      .FEATURES,
    jest.requireActual<{ motdFeature: Feature }>("../../features/motd/feature").motdFeature,
  ],
}));
jest.mock("../../../../components/fleet/settings/features", () => ({
  FEATURE_SETTINGS: {
    ...jest.requireActual<{ FEATURE_SETTINGS: object }>(
      "../../../../components/fleet/settings/features",
    ).FEATURE_SETTINGS,
    ...jest.requireActual<{ motdSettings: object }>("../../features/motd/settings").motdSettings,
  },
}));

const HELLO = { "p2p:motd": "hello" };

describe("a new feature", () => {
  quietly();
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), "fleet-feature-"))));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** @returns a preview's outputs, and the input of each command */
  async function previewWith(settings: Record<string, string>) {
    const { outputs, registered } = await preview(folder, { settings });
    const given = registered.flatMap(({ name, inputs }): [string, string][] =>
      inputs["stdin"] === undefined ? [] : [[name, String(inputs["stdin"])]],
    );
    return { outputs, given: new Map(given) };
  }

  it("takes its own files, and an entry in the lists of features and settings", async () => {
    const { outputs, given } = await previewWith(HELLO);
    expect(outputs).toMatchObject({ motd: "/etc/ringrift/motd", leftNumbers: [] });
    for (const host of ["h1", "h2"])
      expect(JSON.parse(given.get(`${host}-prepare`) ?? "")).toMatchObject({
        files: expect.arrayContaining([
          expect.objectContaining({
            path: "/etc/ringrift/motd",
            digest: shortened(sha256(`${host}: hello\n`)),
          }),
        ]) as unknown,
      });
  });

  it("has its setting checked like all others, also by the CLI", () => {
    const mistakesOf = (name: string, value: string) =>
      readSettings({ names: [name], get: (key) => (key === name ? value : undefined) }).mistakes;
    expect(mistakesOf("motd", "hello")).toEqual([]);
    expect(mistakesOf("motd", "a\nb")).toEqual([
      'p2p:motd: expected one line of text, got "a\\nb"',
    ]);
    expect(mistakesOf("motdd", "hello")).toEqual([expect.stringContaining("p2p:motd")]);
  });

  it("restarts no daemon when it adds a file", async () => {
    const [plain, extended] = [await previewWith({}), await previewWith(HELLO)];
    const activate = (given: ReadonlyMap<string, string>) => given.get("h1-activate");
    expect(activate(plain.given)).toMatch(/"digest":"[0-9a-f]+"/);
    expect(activate(extended.given)).toBe(activate(plain.given));
    expect(extended.given.get("h1-prepare")).not.toBe(plain.given.get("h1-prepare"));
  });
});

describe("Features", () => {
  const begin = (...runs: Awaited<ReturnType<Feature>>[]) =>
    Features.begin(
      runs.map((run) => () => Promise.resolve(run)),
      {} as RunStart,
    );

  it("gives a feature only those that it needs, and refuses it before them", async () => {
    const run = { expiries: { token: "2027" } };
    const first: Feature = () => Promise.resolve(run);
    const other: Feature = () => Promise.resolve({});
    const given = jest.fn().mockResolvedValue({});
    const last: Feature = (_, before) => given(before);
    last.needs = [first];
    await Features.begin([first, other, last], {} as RunStart);
    await expect(Features.begin([last, first], {} as RunStart)).rejects.toThrow("last needs first");
    expect(given.mock.calls).toEqual([[[run]]]);
  });

  it("lists every needed feature earlier, and the self-managed hosts after all that add to a host", () => {
    const { FEATURES } = jest.requireActual<{ FEATURES: Feature[] }>(
      "../../../../components/program/features",
    );
    const unmet = FEATURES.filter(({ needs = [] }, index) =>
      needs.some((needed) => !FEATURES.slice(0, index).includes(needed)),
    );
    expect(unmet).toEqual([]);
    expect(FEATURES.slice(-3).map(({ name }) => name)).toEqual([
      "selfManagedFeature",
      "busyFeature",
      "programsFeature",
    ]);
  });

  it("collects the notices of all features", async () => {
    const saying = (light: "yellow" | "red") => ({
      notices: () => [{ light, reason: light, code: light }],
    });
    const features = await begin({}, saying("yellow"), { notices: () => [] }, saying("red"));
    expect(features.notices().map(({ light }) => light)).toEqual(["yellow", "red"]);
    expect((await begin({})).notices()).toEqual([]);
  });

  it("passes tasks between features, after all have received the facts", async () => {
    const told: string[] = [];
    const feature = (name: string) => ({
      publish: () => Promise.resolve(void told.push(`${name} publish`)),
      register: (tasks: readonly { name: string }[]) => {
        told.push(`${name} register ${tasks.map((task) => task.name).join()}`);
        return Promise.resolve([...tasks, { name }] as never);
      },
    });
    const tasks = await (await begin(feature("a"), feature("b"))).register([]);
    expect(told).toEqual(["a publish", "b publish", "a register ", "b register a"]);
    expect(tasks.map(({ name }) => name)).toEqual(["a", "b"]);
  });
});
