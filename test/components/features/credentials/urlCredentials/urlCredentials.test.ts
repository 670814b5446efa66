import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readSettings } from "../../../../../components/fleet/settings/fleetSettings";
import { loginsInClear } from "../../../../../components/host/urlCredentials";
import { quietly } from "../../../mocks";
import { preview } from "../../../preview";

const ADDRESS = "https://deploy:planted@example.org";
const SETTINGS = {
  source: JSON.stringify({ repository: `${ADDRESS}/a.git`, commit: "a".repeat(40) }),
  packageIndex: `${ADDRESS}/simple`,
  aptMirror: `${ADDRESS}/debian`,
  mirror: "https://deploy:planted word@example.org/tools/",
  requirements: JSON.stringify([`a @ git+${ADDRESS}/a.git@v1`]),
};

const read = (values: Record<string, string>) =>
  readSettings({ names: Object.keys(values), get: (name) => values[name] });

describe("a login in the address of a setting", () => {
  quietly();
  const folder = mkdtempSync(join(tmpdir(), "fleet-logins-"));
  afterAll(() => rmSync(folder, { recursive: true }));

  it("is taken out of it", () => {
    const { settings, mistakes } = read(SETTINGS);
    const { logins, ...others } = settings;
    expect(mistakes).toEqual([]);
    expect(JSON.stringify(others)).not.toContain("planted");
    expect(others.mirror).toBe("https://example.org/tools");
    expect(logins?.map(({ setting, password }) => `${setting} ${password}`)).toEqual([
      "source.repository planted",
      "packageIndex planted",
      "aptMirror planted",
      "mirror planted word",
      "requirements planted",
    ]);
  });

  it("is masked in the message about a mistake", () => {
    const { mistakes } = read({
      mirror: "ftp://a:planted@example.org",
      source: `${ADDRESS}/a.git`,
    });
    expect(mistakes).toHaveLength(2);
    for (const mistake of mistakes) expect(mistake).toMatch(/got "\w+:\/\/\*{4}@example.org/);
  });

  it("is no mistake for a command that cannot decrypt it", () => {
    const closed = { packageIndex: "[secret]", mirror: "[secret]", requirements: '["[secret]"]' };
    expect(read(closed).mistakes).toEqual([]);
  });

  it("causes a warning unless it is encrypted", () => {
    const warnings = loginsInClear(read(SETTINGS).settings.logins, (name) => name !== "source");
    expect(warnings).toEqual([expect.stringMatching(/--secret --path p2p:source.repository$/)]);
  });

  it("is in no resource and no output", async () => {
    const all = {
      ...SETTINGS,
      aptMirror: "https://planted@example.org/debian",
      env: JSON.stringify({ HF_ENDPOINT: ADDRESS, PLAIN: "1" }),
    };
    const settings = Object.fromEntries(
      Object.entries(all).map(([key, text]) => [`p2p:${key}`, text]),
    );
    const { outputs, registered } = await preview(folder, { settings });
    const everything = JSON.stringify([outputs, registered]);
    expect(everything).not.toContain("planted");
    for (const shown of ["example.org/a.git", "PLAIN", "/etc/ringrift/secret-env-"])
      expect(everything).toContain(shown);
    expect(outputs.privateAddresses).toContain("env");
  });
});
