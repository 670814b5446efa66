import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { root } from "./run";

// Hosts without a pinned key are not contacted, but every module that a probe needs is loaded.
const INVENTORY = `elo_sync: { coordinator: a }
p2p_voters: [a]
hosts:
  a: { ssh_host: 192.0.2.1, ringrift_path: /srv/ai-service, p2p_enabled: true, role: coordinator }
`;

describe("the bundled command", () => {
  const folder = fs.mkdtempSync(join(tmpdir(), "bundle-"));
  const first = join(folder, "first");
  const inventory = join(folder, "hosts.yaml");

  const fleet = (checkout: string, ...args: string[]) =>
    spawnSync(process.execPath, [join(checkout, "bin", "fleet.js"), ...args], {
      cwd: folder,
      encoding: "utf8",
      env: { PATH: process.env["PATH"], XDG_CACHE_HOME: join(folder, "user-cache") },
    });

  /** Needs ssh2, which is not bundled, and the host agent's files. */
  function expectStatusToWork(checkout: string): void {
    const { status, stdout, stderr } = fleet(checkout, "status", "--json", inventory);
    expect({ status, stderr }).toEqual({ status: 3, stderr: "" });
    expect(JSON.parse(stdout)).toMatchObject({ hosts: [{ host: "a", state: "UNTRUSTED" }] });
  }

  function copyOfFirst(name: string): string {
    execFileSync("cp", ["-a", first, join(folder, name)]);
    return join(folder, name);
  }

  beforeAll(() => {
    fs.writeFileSync(inventory, INVENTORY);
    fs.mkdirSync(first);
    const names = fs
      .readdirSync(root)
      .filter((name) => !/^(\.|(node_modules|dist|test)$)/.test(name));
    execFileSync("cp", ["-a", ...names, first], { cwd: root });
    fs.symlinkSync(join(root, "node_modules"), join(first, "node_modules"));
    expectStatusToWork(first);
  });
  afterAll(() => fs.rmSync(folder, { recursive: true }));

  it("works after the checkout is moved, without a new build", () => {
    const moved = join(folder, "moved");
    const built = fs.statSync(join(first, ".cache/bundle/cli-main.js")).mtimeMs;
    fs.renameSync(first, moved);
    try {
      expectStatusToWork(moved);
      expect(fs.statSync(join(moved, ".cache/bundle/cli-main.js")).mtimeMs).toBe(built);
      const search = spawnSync("grep", ["-rlF", first, join(moved, ".cache")], {
        encoding: "utf8",
      });
      expect(search).toMatchObject({ status: 1, stdout: "" });
    } finally {
      fs.renameSync(moved, first);
    }
  });

  it.each(["copied", "linked"])("reads a copy's own files if the cache is %s", (kind) => {
    const copy = copyOfFirst(kind);
    if (kind === "linked") {
      fs.rmSync(join(copy, ".cache"), { recursive: true });
      fs.symlinkSync(join(first, ".cache"), join(copy, ".cache"));
    }
    expectStatusToWork(copy);
    fs.appendFileSync(join(copy, "cli/init/github/fleet.yml"), "# from the copy\n");
    const team = join(folder, `team-${kind}`);
    expect(fleet(copy, "init", team, "--yes").status).toBe(0);
    expect(fs.readFileSync(join(team, ".github/workflows/fleet.yml"), "utf8")).toContain(
      "# from the copy",
    );
  });

  it("is built again if a changed source is older than the bundle", () => {
    const copy = copyOfFirst("changed");
    const main = join(copy, "cli/main.ts");
    fs.appendFileSync(main, 'console.log("changed source");\n');
    fs.utimesSync(main, 1, 1);
    expect(fleet(copy, "--version").stdout).toContain("changed source");
  });
});
