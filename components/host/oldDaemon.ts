/** Compares a daemon that others have set up with ours, to show what a takeover changes. */

import { differs, type Drift } from "./drift";
import { type Facts, type OldDaemon } from "./facts";
import { type ActivatePresent } from "./spec";

/** Returns the ID under which an old daemon answers, if that is not the node's. */
export function formerId(node: string, facts: Facts | undefined): string | undefined {
  const id = facts?.oldDaemon && facts.health?.status === 200 ? facts.health.nodeId : null;
  return id === null || id === node ? undefined : id;
}

/** Returns the user and the folder of a daemon of ours, where they change. */
export function comparePlace({ release }: ActivatePresent, { succession }: Facts): Drift[] {
  if (!succession) return [];
  return [
    { name: "user", want: release.user, is: succession.user },
    { name: "folder", want: release.launch.workingDirectory, is: succession.folder },
  ]
    .filter(({ want, is }) => want !== is)
    .map(settingDrift);
}

interface DaemonSetting {
  readonly name: string;
  readonly want: string;
  readonly is: string;
}

const settingDrift = ({ name, want, is }: DaemonSetting): Drift =>
  differs({ kind: "other" }, `daemon ${name}`, want, is);

export function compareOldDaemon(spec: ActivatePresent, old: OldDaemon): Drift[] {
  return changedSettings(spec, old).map(settingDrift);
}

/** Returns the settings that differ. Those that the old daemon was started without are not compared. */
function changedSettings({ release }: ActivatePresent, old: OldDaemon): DaemonSetting[] {
  const { argv, environment, workingDirectory } = release.launch;
  const theirs = { user: old.user, folder: old.folder, ...old.told };
  const ours: Readonly<Record<string, string>> = {
    user: release.user,
    folder: workingDirectory,
    ...environment,
    ...Object.fromEntries(argv.map((word, index) => [word, argv[index + 1] ?? ""])),
  };
  return Object.entries(theirs).flatMap(([name, is]) => {
    const want = ours[name] ?? "not set";
    return plain(want) === plain(is) ? [] : [{ name, want, is }];
  });
}

/** Returns the note about a daemon that we may not take over. */
export function oldDaemonNote(spec: ActivatePresent, old: OldDaemon): string {
  const changes = changedSettings(spec, old).map(
    ({ name, want, is }) => `${name} becomes ${want} (now ${is})`,
  );
  return [
    `${old.manager ?? "another manager"} runs the daemon; p2p:takeover: true puts our service in its place, with one restart`,
    ...changes,
  ].join("; ");
}

/** Normalizes a value, so that the order of a list, `http://` and a last slash make no difference. */
function plain(value: string): string {
  const parts = value.split(",").map((part) => part.trim().replace(/^http:\/\/|\/$/g, ""));
  return parts.sort().join(",");
}
