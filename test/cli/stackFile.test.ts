/** The commands read a stack's file as Pulumi does. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { useFolders } from "./import/files";
import { fleet } from "./inProcess";

const folderWith = useFolders();
const PROJECT = {
  "Pulumi.yaml": "name: p2p\nruntime: nodejs\n",
  "distributed_hosts.yaml": `p2p_voters: [h1]
hosts:
  h1: {ssh_host: 192.0.2.1, p2p_enabled: true, role: coordinator, ringrift_path: /srv/r/ai-service}
`,
};

function check(settings: string) {
  const folder = folderWith(PROJECT);
  writeFileSync(join(folder, "Pulumi.prod.yaml"), `config:\n${settings}`);
  return fleet(["check", "--stack", "prod"], "", folder);
}

it("accepts settings that are merged from an anchor", async () => {
  const { code, stderr } = await check(`  p2p:services:
    dash: &service {hosts: leader, command: python dash.py}
    sync: {<<: *service, command: python sync.py}
`);
  expect([code, stderr]).toEqual([0, ""]);
});

it("refuses a variable that Pulumi would change, and accepts both spellings that it offers", async () => {
  const { code, stdout } = await check("  p2p:env:\n    BATCH: 0123\n");
  expect(code).toBe(1);
  expect(stdout).toContain("Pulumi.prod.yaml:3:12 p2p:env.BATCH");
  expect(stdout.replace(/\s+/g, " ")).toContain('or "83", which restarts nothing');
  for (const value of ['"0123"', '"83"'])
    expect((await check(`  p2p:env:\n    BATCH: ${value}\n`)).code).toBe(0);
});
