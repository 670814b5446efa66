/** Compares the keys of the agent's facts with their schema. A run drops unknown keys, so a misspelt fact would read as absent. */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type * as z from "zod";
import { factsSchema } from "../../components/host/facts";

/** Maps each key to the keys of its value. `*` stands for a list's items and for computed keys. */
interface Shape {
  readonly [key: string]: Shape;
}

/** This key marks a value that the agent takes from elsewhere, such as a file or the forwarder. */
const UNKNOWN = "?";

/** The agent builds these keys, and the schema does not read them. */
const NOT_READ = [
  // The agent removes them before it answers.
  "failure",
  "managers",
  "observed.stalls.*.hours",
  "observed.stalls.*.long",
  // Only the agent needs them.
  ...["file", "name", "targets", "why"].map((key) => `competitors.*.${key}`),
  "oldDaemon.startedAt",
  // They matter only for the daemon's service, whose code the other services share.
  ...["services.*", "teamServices.*.installed"].flatMap((at) => [`${at}.boot`, `${at}.manager`]),
];

/** The schema reads these keys, and the agent's source does not spell them. */
const NOT_SPELT = [
  // The agent puts them together from two words.
  ...["selfplay", "training", "evaluation", "other"].map((kind) => `work.${kind}Jobs`),
  ...["game", "model"].map((kind) => `work.${kind}AgeSeconds`),
  // A run writes them, and the agent only keeps them.
  ...["from", "isOfCommand", "isTrial", "ofWorkers", "resumedAt"].flatMap((key) => [
    `release.deploys.*.${key}`,
    `release.switching.deploy.${key}`,
  ]),
  "release.verdicts.*.runtimes",
  // The schema extends that of all alterations, and a proxy's changes have no detail.
  "proxy.changes.*.detail",
];

/** One part of the schema may be used in several places, and has the same shape in all. */
const shapes = new Map<z.core.$ZodType, Shape>();

function shapeOf(schema: z.core.$ZodType): Shape {
  const shape = shapes.get(schema) ?? keysOf(schema);
  shapes.set(schema, shape);
  return shape;
}

/** Returns the keys that a schema reads. */
function keysOf(schema: z.core.$ZodType): Shape {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  const union = (parts: readonly z.core.$ZodType[]): Shape =>
    Object.fromEntries(parts.flatMap((part) => Object.entries(shapeOf(part))));
  if (def.type === "object")
    return Object.fromEntries(Object.entries(def.shape).map(([key, one]) => [key, shapeOf(one)]));
  if (def.type === "array") return { "*": shapeOf(def.element) };
  if (def.type === "record") return { "*": shapeOf(def.valueType) };
  if (def.type === "pipe") return union([def.in, def.out]);
  if (def.type === "union") return union(def.options);
  return "innerType" in def ? shapeOf(def.innerType) : {};
}

const namedKeys = (shape: Shape) =>
  Object.keys(shape).filter((key) => ![UNKNOWN, "*"].includes(key));

/** Returns the paths of the keys that are sent and not read. */
function unread(sent: Shape, read: Shape, at: string): string[] {
  return Object.entries(sent).flatMap(([key, value]) => {
    const counterpart = read[key] ?? read["*"];
    if (counterpart) return unread(value, counterpart, `${at}${key}.`);
    return namedKeys(sent).includes(key) ? [`${at}${key}`] : [];
  });
}

interface ReadKey {
  readonly path: string;
  readonly owner: Shape;
  readonly key: string;
  readonly isSent: boolean;
}

/** Lists the keys that are read. In a value from elsewhere, a key counts as sent if any program for hosts writes it. */
function readKeys(sent: Shape, owner: Shape, at: string): ReadKey[] {
  const isOpen = UNKNOWN in sent || "*" in sent;
  return Object.entries(owner).flatMap(([key, value]) => {
    const isSent = key === "*" || key in sent || (isOpen && agent.names.includes(key));
    const isFromElsewhere = key === "*" ? UNKNOWN in sent : !(key in sent);
    const inner = { ...sent[key], ...(isFromElsewhere && { [UNKNOWN]: {} }) };
    const path = `${at}${key}`;
    return [{ path, owner, key, isSent }, ...readKeys(inner, value, `${path}.`)];
  });
}

const agent = JSON.parse(
  execFileSync("python3", ["-B", join(__dirname, "fact_keys.py")], { encoding: "utf8" }),
) as { shape: Shape; names: string[] };
const schema = shapeOf(factsSchema);

it("has a place in the schema for every key that the agent sends", () => {
  expect(unread(agent.shape, schema, "").sort()).toEqual([...NOT_READ].sort());
});

it("finds every key of the schema in the agent", () => {
  const keys = readKeys(agent.shape, schema, "");
  // A shared part of the schema has optional keys, which only some of its places send.
  const unsent = keys.filter(
    ({ owner, key }) => !keys.some((one) => one.isSent && one.owner === owner && one.key === key),
  );
  expect(unsent.map(({ path }) => path).sort()).toEqual([...NOT_SPELT].sort());
});
