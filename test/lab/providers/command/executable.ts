import { join } from "node:path";
import { isMap, mapEntries, secret, type ValueMap } from "../../../../lab/engine/wire";
import { urnOf } from "../client";

/** Command line of the project's own plugin. */
export const ours = [join(__dirname, "../../../../lab/bin/pulumi-resource-command")];

export const remote = urnOf("command:remote:Command");
export const local = urnOf("command:local:Command");
export const copy = urnOf("command:remote:CopyToRemote");

/** A connection after Check: with defaults, keys and passwords marked as secret, and secret as a whole. */
export function connectionTo(port: number, more: ValueMap = {}): ValueMap {
  const fields = { host: "127.0.0.1", port, user: "root", dialErrorLimit: 0, perDialTimeout: 15 };
  return secret(markKeys({ ...fields, ...more }));
}

function markKeys(fields: ValueMap): ValueMap {
  const isKey = (name: string) => ["password", "privateKey", "privateKeyPassword"].includes(name);
  return mapEntries(fields, (value, name) => {
    if (isKey(name)) return secret(value);
    return isMap(value) ? markKeys(value) : value;
  });
}
