/** The README's example works, and its figures and links agree with the manual. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadInventory } from "../../hosts/inventory";
import { fleet } from "../cli/inProcess";
import { PARTS, pathsOf, read } from "./pages";

describe("the README", () => {
  const readme = read("README.md");

  it("has an inventory that passes fleet check", async () => {
    const [, inventory = ""] = /^```yaml\n([\s\S]*?)^```$/m.exec(readme) ?? [];

    const folder = mkdtempSync(join(tmpdir(), "readme-"));
    try {
      writeFileSync(join(folder, "distributed_hosts.yaml"), inventory);
      const { code, stdout } = await fleet(["check"], "", folder);
      expect(code).toBe(0);
      expect(stdout).toContain("3 deploy");
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it.each([
    ["README.md", /^```yaml\n([\s\S]*?)^```$/m.exec(readme)?.[1] ?? ""],
    ["the example", read("examples/distributed_hosts.yaml")],
  ])("lets the leader's entry be deleted from the inventory of %s", (_, text) => {
    const rest = text.replace(/^ {2}hub-1:.*\n( {4}.*\n)*/m, "");
    const { plan, findings } = loadInventory(rest, "distributed_hosts.yaml");
    expect(plan?.hosts.has("hub-1")).toBe(false);
    expect(plan?.hosts.get("hub-2")?.action).toBe("deploy");
    expect(findings.map(({ code }) => code)).not.toContain("unknown-key");
  });

  it("leads to the peers in at most nine commands", () => {
    const [, block = ""] =
      /^```bash\n([^`]*)/m.exec(readme.split("## Your own fleet")[1] ?? "") ?? [];
    const lines = block.trimEnd().split("\n");
    expect(lines.length).toBeLessThanOrEqual(9);
    expect(lines.slice(-3).map((line) => line.replace(/ +#.*/, ""))).toEqual([
      "pulumi preview",
      "pulumi up --suppress-outputs",
      "pulumi stack output peers",
    ]);
  });

  it("links to each part of the manual", () => {
    const parts = [...readme.matchAll(/^- \[\w+\]\(docs\/README\.md#(\w+)\)/gm)];
    expect(parts.map(([, name]) => name)).toEqual(PARTS);
  });

  it("has the map of the stack, with the files that declare it", () => {
    const [map = ""] = /^```text\n[\s\S]*?^```$/m.exec(readme) ?? [];
    expect(pathsOf(map)).toContain("components/features/tunnels/resources/tunnel.ts");
  });

  it("has the figures of the benchmark, with the version that was measured", () => {
    const speed = readme.split("\n## Speed\n")[1]?.split("\n## ")[0] ?? "";
    const figures = speed.match(/\d+(\.\d s| MB)/g) ?? [];
    const measured = read("docs/reference/performance.md");
    expect(figures).toHaveLength(6);
    expect(speed).toContain(`Version ${/p2p-fleet ([\d.]+) on/.exec(measured)?.[1]} `);
    expect(figures.filter((figure) => !measured.includes(` ${figure} |`))).toEqual([]);
  });
});
