import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FLEET_TYPE, type Outputs, recordIn } from "../../../components/fleet/common/record";
import { readState, unreadableFields } from "../../../components/fleet/state/read";
import { filesIn, projectsOf, versions } from "../../compat/releases";
import { restore } from "../../compat/stored";

const deployed = versions()
  .flatMap(projectsOf)
  .filter(({ deploy }) => deploy.length > 0);

it.each(deployed)("reads every field that the stack of $id has stored", async (project) => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-state-"));
  await restore(project, "project", folder);
  const file = filesIn(folder).find((name) => /\.pulumi\/stacks\/.*\.json$/.test(name))!;
  const { checkpoint } = JSON.parse(readFileSync(join(folder, file), "utf8"));
  rmSync(folder, { recursive: true });
  const resources: { type: string; outputs: Outputs }[] = checkpoint.latest.resources;
  const of = (wanted: string) => resources.find(({ type }) => type === wanted)?.outputs;
  const stored = recordIn("fleet", of(FLEET_TYPE))?.outputs ?? of("pulumi:pulumi:Stack")!;
  // The early wrappers export values of their own beside the fleet's.
  const ours = Object.entries(stored).filter(([name]) => !["owner", "peerCount"].includes(name));
  expect(stored).toHaveProperty("hosts");
  expect(readState(stored)).toMatchObject(Object.fromEntries(ours));
});

const NEWER = { debt: { h1: { why: "down", tries: 3, since: "2026" } }, motd: "hello" };

it("drops unknown keys and secrets, and keeps the order of the rest", () => {
  const read = readState({ ...NEWER, startKeys: { vast: "tskey-1" }, tunnels: null });
  expect(JSON.stringify(read)).toBe('{"debt":{"h1":{"why":"down","since":"2026"}}}');
});

it("names the written fields that the next run would drop or refuse", () => {
  const written = { ...NEWER, voters: [1], startKeys: {} };
  expect(unreadableFields(written)).toEqual(["debt.h1.tries", "motd", "voters.0"]);
});

it("refuses damaged state without quoting it, unless a run can do without it", () => {
  const read = () => readState({ tailnet: { joinKeys: "tskey-1" } });
  expect(read).toThrow(/cannot be read at tailnet\.joinKeys .*pulumi stack import$/);
  expect(read).not.toThrow("tskey-1");
  expect(readState({ recap: { light: 7 }, voters: ["h1"] })).toEqual({ voters: ["h1"] });
});
