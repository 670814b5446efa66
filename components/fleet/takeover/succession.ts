/** Decides whether a working daemon may be replaced by one with another manager, user or folder. Pure. */

import { posix } from "node:path";
import { shellWord } from "../../../hosts/finding";
import { type Facts } from "../../host/facts";
import { type ActivatePresent, type ActivateSpec } from "../../host/spec";
import { ALLOW_NO_TORCH, CHOWN, isSet, LEAVE_DATA } from "../overrides";

/** The agent's step that checks the new daemon's sources and packages. */
export const START_STEP = "start check";
/** The agent reports a rollback to this, in place of a release. */
export const OLD_DAEMON = "old daemon";

const BEFORE_COMMAND = "run as root there:";
const BEFORE_KEY = "add to its entry in the inventory:";
/** In the reason for a hold, all that follows one of these phrases is a line to be pasted. */
export const BEFORE_LINE = new RegExp(`${BEFORE_COMMAND}|${BEFORE_KEY}`);

/** Returns whether an old daemon runs on a host that has never had a healthy release of ours. */
export const awaitsTakeover = (facts: Facts | undefined): boolean =>
  Boolean(facts?.oldDaemon) && facts?.release.good === null;

/** Returns whether the host's daemon is to be replaced. Such a host gets all its changes in its turn, or none. */
export const isReplaced = (facts: Facts | undefined): boolean =>
  awaitsTakeover(facts) || Boolean(facts?.succession);

/** Returns why the successor could not work, with the remedy, or undefined if nothing is known against it. */
export function whyNoSuccessor(spec: ActivateSpec, facts: Facts): string | undefined {
  if (spec.state === "absent") return undefined;
  const manager = facts.oldDaemon && facts.keptManagers?.find(({ runsDaemon }) => runsDaemon);
  if (manager)
    return `${manager.file} runs the old daemon, and ${manager.why}, so it is not stopped. Take the daemon out of it`;
  if (!facts.succession) return undefined;
  const { folder, closed, readOnly, foreign, leftBehind } = facts.succession;
  const { user, launch } = spec.release;
  if (leftBehind && !isSet(LEAVE_DATA))
    return `its data would stay in ${folder}, while the daemon moves to ${launch.workingDirectory}. ${LEAVE_DATA}=true leaves it there. ${howToMove(spec, folder, leftBehind.canRename)}`;
  if (closed)
    return `${user} may not enter ${closed}. Choose another ringrift_path, or run there: sudo chmod o+x ${shellWord(closed)}`;
  if (readOnly) return `${readOnly} is on a read-only file system. Mount it for writing`;
  if (facts.oldEnvironment?.losesTorch && !isSet(ALLOW_NO_TORCH)) {
    const { interpreter, torchPrefix } = facts.oldEnvironment;
    return `the old daemon's ${interpreter} has torch, which the new one would lack. ${ALLOW_NO_TORCH}=true goes on without it. To keep it, ${howToKeepTorch(torchPrefix)}`;
  }
  if (foreign && !isSet(CHOWN))
    return `${user} cannot write the daemon's files, which ${foreign.owner} owns. With ${CHOWN}=true, up changes their owner once the present daemon has stopped`;
  return undefined;
}

function howToKeepTorch(prefix: string | null): string {
  return prefix === null
    ? "add torch to p2p:requirements"
    : `${BEFORE_KEY} venv_activate: source ${shellWord(`${prefix}/bin/activate`)}`;
}

function howToMove({ release }: ActivatePresent, old: string, canRename: boolean): string {
  const checkoutOf = (folder: string) => folder.replace(/\/ai-service$/, "");
  const folder = release.launch.workingDirectory;
  const isAlike = posix.basename(old) === posix.basename(folder);
  const [source, target] = isAlike ? [checkoutOf(old), checkoutOf(folder)] : [old, folder];
  const [from, to, above, user] = [source, target, posix.dirname(target), release.user].map(
    shellWord,
  );
  // After a rename, the link keeps the running daemon's paths valid. A copy of an open database would be damaged.
  return canRename
    ? `To move it, ${BEFORE_COMMAND} mkdir -p ${above} && mv ${from} ${to} && ln -s ${to} ${from} && chown -R ${user}: ${to}`
    : `To copy it, stop the daemon, and ${BEFORE_COMMAND} mkdir -p ${to} && cp -aT ${from} ${to} && chown -R ${user}: ${to}`;
}
