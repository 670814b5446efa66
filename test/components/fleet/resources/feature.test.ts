import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type Feature,
  Features,
  type RunStart,
} from "../../../../components/fleet/resources/feature";
import { FEATURES } from "../../../../components/fleet/resources/features";
import { motdFeature } from "../../motd/resources/feature";
import { quietly } from "../../mocks";
import { sha256, shortened } from "../../../../components/host/digest";
import { preview } from "../../preview";

describe("a new feature", () => {
  quietly();
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), "fleet-feature-"))));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** @returns a preview's outputs, and the input of each command */
  async function previewWith(features: readonly Feature[]) {
    const { outputs, registered } = await preview(folder, { features });
    const given = registered.flatMap(({ name, inputs }): [string, string][] =>
      inputs["stdin"] === undefined ? [] : [[name, String(inputs["stdin"])]],
    );
    return { outputs, given: new Map(given) };
  }

  it("takes one folder and one line in the list", async () => {
    const { outputs, given } = await previewWith([...FEATURES, motdFeature]);
    expect(outputs).toMatchObject({ motd: "/etc/ringrift/motd", leftNumbers: [] });
    for (const host of ["h1", "h2"])
      expect(JSON.parse(given.get(`${host}-prepare`) ?? "")).toMatchObject({
        files: expect.arrayContaining([
          expect.objectContaining({
            path: "/etc/ringrift/motd",
            digest: shortened(sha256(`${host}, one of 2 hosts\n`)),
          }),
        ]) as unknown,
      });
  });

  it("restarts no daemon when it adds a file", async () => {
    const [plain, extended] = [
      await previewWith(FEATURES),
      await previewWith([...FEATURES, motdFeature]),
    ];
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

  it("collects the notices of all features", async () => {
    const saying = (light: "yellow" | "red") => ({ notices: () => [{ light, reason: light }] });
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
