/** Reads the real agent's facts strictly. The product drops unknown keys, so a renamed fact would read as absent. */

import { parseFacts as parseLeniently } from "../../../components/host/verdict";

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null;

/** The agent sends its record of the last run as it is, and no run needs the node's name from it. */
const UNUSED = "facts.lastRun.node";

function droppedKeys(sent: unknown, read: unknown, path: string): string[] {
  if (sent !== null && (read === undefined || read === null)) return [path];
  if (!isObject(sent) || !isObject(read)) return [];
  return Object.entries(sent).flatMap(([key, value]) =>
    key in read ? droppedKeys(value, read[key], `${path}.${key}`) : [`${path}.${key}`],
  );
}

export const parseFacts: typeof parseLeniently = (output) => {
  const parsed = parseLeniently(output);
  const line = output.trim().split("\n").at(-1) ?? "";
  const dropped = parsed.ok ? droppedKeys(JSON.parse(line), parsed.value, "facts") : [];
  expect(dropped.filter((key) => key !== UNUSED)).toEqual([]);
  return parsed;
};
