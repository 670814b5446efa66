/** Reads a stack's settings from the working tree or from a commit, without a passphrase. */

import { basename, isAbsolute, join } from "node:path";
import { type Sources } from "../../../components/features/declared/types";
import { isShared } from "../../../components/fleet/run/shard/sharedSettings";
import { readSettings, settingValue } from "../../../components/fleet/settings/fleetSettings";
import { canonicalJson } from "../../../components/host/digest";
import { readSealedFiles } from "../stack/files";
import { withAssumedSecrets } from "../stack/settings";
import { inExpectedForm, placeholderFor } from "./secrets";

export interface StackSources extends Sources {
  /** The settings of other programs, such as the providers' credentials, by their whole keys. */
  readonly others: ReadonlyMap<string, string>;
  readonly hasEnvironment: boolean;
}

/** Pulumi sorts the keys of a mapping, so their order in the file means nothing. */
const sorted = (text: string): string =>
  typeof settingValue(text) === "object" ? canonicalJson(settingValue(text)) : text;

/** Both functions return the text of a file, by its path from the working folder. */
export function sourcesOf(
  stack: string,
  read: Sources["read"],
  readPolicy: Sources["read"],
): StackSources {
  const own = readSealedFiles(stack, read, placeholderFor);
  const shard = (name: string) => (name === "shard" ? own.values.get(name) : undefined);
  const votersStack = readSettings({ names: [], get: shard }).settings.shard?.voters ?? undefined;
  const voters =
    votersStack === undefined ? own : readSealedFiles(votersStack, read, placeholderFor);
  const isOfVoters = (name: string): boolean => isShared(name) || name === "shard";
  const values = new Map([
    ...[...own.values].filter(([name]) => !isOfVoters(name)),
    ...[...voters.values].filter(([name]) => isOfVoters(name)),
  ]);
  const hasEnvironment = own.hasEnvironment || voters.hasEnvironment;
  const names = hasEnvironment ? withAssumedSecrets(values) : [...values.keys()];
  const textOf = (name: string): string =>
    sorted(inExpectedForm(name, values.get(name) ?? placeholderFor(name), values));
  const located = (path: string): string => (isAbsolute(path) ? path : join(own.folder, path));
  return {
    stack: basename(stack),
    settings: new Map(names.map((name) => [name, textOf(name)])),
    encrypted: [...own.encrypted, ...voters.encrypted],
    votersStack,
    others: own.others,
    hasEnvironment,
    read: (path) => read(located(path)),
    readPolicy: (path) => readPolicy(located(path)),
  };
}
