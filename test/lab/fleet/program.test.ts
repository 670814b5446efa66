import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { projectRoot } from "../../../components/shared/projectRoot";
import { linkProgram, upgradeSettings } from "../../../lab/fleet/program";

describe("the program's folder in a lab", () => {
  let lab: string;
  const folder = () => join(lab, "project");
  const links = () =>
    Object.fromEntries(
      readdirSync(folder(), { withFileTypes: true })
        .filter((entry) => entry.isSymbolicLink())
        .map(({ name }) => [name, readlinkSync(join(folder(), name))]),
    );

  beforeEach(() => {
    lab = mkdtempSync(join(tmpdir(), "lab-program-"));
    mkdirSync(folder());
  });

  afterEach(() => rmSync(lab, { recursive: true }));

  it("belongs to the checkout that opens it, also when an older version created it", () => {
    // Links of an older layout, whose folders no longer exist; the settings file is the lab's own.
    symlinkSync(join(lab, "old", "gone"), join(folder(), "gone"));
    symlinkSync(join(lab, "old", "index.ts"), join(folder(), "index.ts"));
    writeFileSync(join(folder(), "Pulumi.lab.yaml"), "config: {}\n");

    linkProgram(projectRoot(), folder());
    const now = links();
    expect(now).toMatchObject({
      "index.ts": join(projectRoot(), "index.ts"),
      components: join(projectRoot(), "components"),
    });
    expect(Object.keys(now)).toContain("node_modules");
    expect(Object.keys(now)).not.toContain("gone");
    expect(readdirSync(folder())).toContain("Pulumi.lab.yaml");

    linkProgram(projectRoot(), folder());
    expect(links()).toEqual(now);
  });
});

describe("the settings of a lab that an older version started", () => {
  const [ON, OFF] = [true, false].map((enabled) => ({ "p2p:paths": { enabled } }));
  const own = { "p2p:identitySecret": { secure: "v1:own" } };

  it.each([
    ["keep it without forwarders", {}, OFF],
    ["lose the shared secret", { ...ON, "p2p:fleetSecret": { secure: "v1:shared" } }, ON],
    ["lose p2p:identity", { ...own, "p2p:identity": "required" }, own],
    ["keep a secret that the user has set", own, own],
  ])("%s", (_, before, after) => {
    const text = stringify({ encryptionsalt: "salt", config: { "p2p:relay": "on", ...before } });
    expect(parse(upgradeSettings(text))).toEqual({
      encryptionsalt: "salt",
      config: { "p2p:relay": "on", ...after },
    });
  });
});
