/** A mistake in the inventory must not take the lead from the leader, and every intended move has to work. */

import { renderPreview } from "../../cli/ci/markdown";
import { declare } from "../../components/program/declare";
import { sourcesOf } from "./diffClaims";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

/** Its inventory can have top-level keys too. */
class Stack extends SimulatedStack {
  keys: Record<string, string> = {};

  override inventoryText(): string {
    const lines = Object.entries(this.keys).map(([key, value]) => `${key}: ${value}\n`);
    return lines.join("") + super.inventoryText();
  }
}

type Edit = (stack: Stack) => unknown;
const entry =
  (name: string, changes: Record<string, unknown>): Edit =>
  (stack) =>
    stack.edit(name, changes);
const keys =
  (all: Record<string, string>): Edit =>
  (stack) =>
    (stack.keys = all);

/** h2 leads. After a move, as `fleet leader --write` leaves it, h1 still has the role. */
async function installed(isMoved: boolean, ...edits: Edit[]): Promise<Stack> {
  const stack = new Stack(["h1", "h2", "h3", "w1"]);
  stack.leader = "h2";
  stack.settings = { source: sourceAt(1) };
  if (isMoved) stack.edit("h1", { role: "coordinator" });
  if (isMoved) stack.keys = { preferred_leader: "h2" };
  for (const edit of edits) edit(stack);
  await stack.up();
  expect(stack.outputs.leader?.node).toBe("h2");
  return stack;
}

/** Expects that a preview and an update both stop at the line with this text, before they do anything. */
async function expectRefusal(stack: Stack, written: string, suggestion: string): Promise<void> {
  const lines = stack.inventoryText().split("\n");
  for (const verb of ["preview", "up"] as const) {
    const error = await stack[verb]().then(
      () => "not refused",
      ({ message }: Error) => message,
    );
    expect(error).toMatch(/^Fleet: red \(h2 would lose the lead/);
    expect(error).toContain(suggestion);
    expect(lines[Number(/\.yaml:(\d+):/.exec(error)?.[1]) - 1]).toContain(written);
    expect([stack.hosts.calls, stack.registered]).toEqual([[], []]);
  }
}

const MISSPELT_ROLE = entry("h2", { role: "cordinator" });

it.each<[string, boolean, Edit, string, string]>([
  ["a misspelt role", false, MISSPELT_ROLE, "role: cordinator", 'Did you mean "coordinator"?'],
  ["the same beside a second coordinator", true, MISSPELT_ROLE, "cordinator", '"coordinator"?'],
  ["a deleted role", false, entry("h2", { role: undefined }), "h2:", "set role: coordinator"],
  ["another role", false, entry("h2", { role: "proxy" }), "role: proxy", "no other voter has"],
  ["another role of the preferred host", true, entry("h2", { role: "gpu" }), "gpu", "still names"],
  ["a misspelt key", true, entry("h2", { role: undefined, rol: "coordinator" }), "rol:", '"role"?'],
  ["a refused entry", true, entry("h2", { status: "redy" }), "redy", '"ready"?'],
  ["relay mode", false, entry("h2", { nat_blocked: true }), "role:", "relay mode"],
  ["a misspelt preferred_leader", true, keys({ preferred_leader: "h22" }), "h22", 'mean "h2"?'],
  ["a typo that names another host", true, keys({ preferred_leader: "h3" }), "h3", 'mean "h2"?'],
  ["that key misspelt", true, keys({ prefered_leader: "h2" }), "prefered", '"preferred_leader"?'],
  ["a misspelt voter", true, (stack) => (stack.voters = ["h1", "h22", "h3"]), "h22", '"h2"?'],
])("refuses %s", async (_, isMoved, edit, written, suggestion) => {
  const stack = await installed(isMoved);
  edit(stack);
  await expectRefusal(stack, written, suggestion);
});

it("refuses a misspelt role that would leave the lead to a second coordinator", async () => {
  const stack = await installed(false, entry("h3", { role: "coordinator" }));
  MISSPELT_ROLE(stack);
  await expectRefusal(stack, "cordinator", '"coordinator"?');
});

it.each<[string, Edit]>([
  ["a Mac", entry("h2", { p2p_managed: false, supervisor: "launchd" })],
  ["taken over", (stack) => (stack.settings["takeover"] = true)],
])("guards a leader that is %s", async (_, edit) => {
  const stack = await installed(false);
  edit(stack);
  await stack.up();
  MISSPELT_ROLE(stack);
  await expectRefusal(stack, "cordinator", '"coordinator"?');
});

it("guards a leader that does not answer, and goes on once the line is corrected", async () => {
  const stack = await installed(false);
  stack.hosts.faults.set("h2", "off");
  await stack.up();
  MISSPELT_ROLE(stack);
  await expectRefusal(stack, "cordinator", '"coordinator"?');
  stack.hosts.faults.clear();
  stack.edit("h2", { role: "coordinator" });
  expect([(await stack.up()).recap.light, stack.hosts.started]).toEqual(["green", []]);
});

it("lets a host that is no voter lead only if it has just been given the role", async () => {
  const giveRole = entry("w1", { role: "coordinator" });
  const stack = await installed(false, giveRole);
  stack.edit("h2", { role: "backbone" });
  await expectRefusal(stack, "backbone", "name a successor");

  const other = await installed(false);
  other.leader = "w1";
  expect((await other.preview()).recap.leader?.planned).toBe("w1");
});

const DELETED: Edit = (stack) => delete stack.entries["h2"];

it("refuses the leader's entry below another, although a second voter has the role", async () => {
  const stack = await installed(true);
  const text = stack.inventoryText();
  stack.inventoryText = () =>
    text.replace(/^ {2}h2:\n( {4}.*\n)+/m, (lines) => lines.replace(/^(?=.)/gm, "  "));
  await expectRefusal(stack, "h2:", "indent it as they are");
});

it("refuses the deletion of a running leader's entry, unless that is allowed", async () => {
  const stack = await installed(true);
  DELETED(stack);
  await expect(stack.up()).rejects.toThrow(/h2 would lose the lead[^]*status: retired/);
  expect(stack.hosts.started).toEqual([]);
  expect((await stack.preview({ P2P_ALLOW_CUT_OFF: "true" })).recap.leader?.planned).toBe("h1");
});

const BROKEN = entry("h2", { ssh_port: "none" });

it.each<[string, Edit[]]>([
  ["a successor is named", [keys({ preferred_leader: "h1" })]],
  ["a successor replaces a refused entry", [keys({ preferred_leader: "h1" }), BROKEN]],
  ["the leader gets another role", [keys({}), entry("h2", { role: "backbone" })]],
  ["its line with the role is moved", [keys({}), entry("h2", { role: undefined })]],
  ["it is dead, and its entry is deleted", [DELETED, ({ hosts }) => hosts.faults.set("h2", "off")]],
  ["it is disabled", [entry("h2", { p2p_enabled: false })]],
  ["it is offline, with an error in its entry", [entry("h2", { status: "offline" }), BROKEN]],
  ["it is retired", [entry("h2", { status: "retired" })]],
  ["it is terminated", [entry("h2", { status: "terminated" })]],
])("lets the lead move if %s", async (_, edits) => {
  const stack = await installed(true);
  for (const edit of edits) edit(stack);
  expect((await stack.preview()).recap.leader?.planned).toBe("h1");
});

describe("after a failover from h1", () => {
  const failover = { from: "h1", to: "h2", at: "2027-01-02T03:04:05Z" };
  let stack: Stack;
  beforeEach(async () => {
    stack = await installed(false);
    Object.assign(stack, { leader: "h1", keys: { preferred_leader: "h1" } });
    Object.assign(stack.outputs.leader ?? {}, { failover });
  });

  it("lets the standby lead without the role, until the failover is undone", async () => {
    expect((await stack.up()).recap.leader?.planned).toBe("h2");
    stack.keys = { undo_failover: `"${failover.at}"` };
    expect((await stack.up()).recap.leader?.planned).toBe("h1");
  });

  it("guards the standby's entry", async () => {
    stack.edit("h2", { status: "redy" });
    await expectRefusal(stack, "redy", '"ready"?');
  });
});

it("refuses neither a first run nor an uninstall, but is not green without a leader", async () => {
  const first = new Stack(["h1", "h2", "h3"]);
  first.edit("h1", { role: "cordinator" });
  const { recap } = await first.up();
  expect(first.hosts.started).toHaveLength(3);
  expect(recap.light).not.toBe("green");
  expect(recap.conditions?.map(({ code }) => code)).toContain("no-leader-named");

  const stack = await installed(false);
  MISSPELT_ROLE(stack);
  stack.settings["state"] = "absent";
  await stack.up();
  expect(stack.states()["h2"]).toBe("absent");
});

it("names the line and the next step in the open part of a pull request's comment", async () => {
  const stack = await installed(false);
  MISSPELT_ROLE(stack);
  const output = await stack.preview().then(String, ({ message }: Error) => message);
  expect(renderPreview("preview", { stack: "test", code: 255, recap: null, output })).toMatch(
    /<details open>[^]*\.yaml:\d+:\d+ hosts\.h2\.role[^]*\nNext:[^]*npx fleet preview --stack test/,
  );
});

it("is known to fleet diff", async () => {
  const stack = await installed(false);
  const before = await declare(sourcesOf(stack));
  MISSPELT_ROLE(stack);
  await expect(declare(sourcesOf(stack), before)).rejects.toThrow("h2 would lose the lead");
});
