/** Decides whether a working daemon may be replaced by one with another manager, user or folder. Pure. */

import { posix } from "node:path";
import { shellWord } from "../../../hosts/shellWord";
import { type Facts } from "../../host/facts";
import { type ActivatePresent, type ActivateSpec } from "../../host/spec";
import { ALLOW_NO_TORCH, CHOWN, isSet, LEAVE_DATA } from "../common/overrides";
import { condition } from "./catalogue";
import { withLine, hold, type Waiting } from "./hold";
import { fixAsReasonSays, fixThenUp } from "./step";

const MANAGER_KEPT = condition({
  code: "manager-kept",
  light: "policy",
  scope: "host",
  text: "The old daemon's start script also runs other programs.",
  remedy: "take the daemon out of that script",
  step: fixAsReasonSays,
});

const DATA_LEFT = condition({
  code: "data-left",
  light: "policy",
  scope: "host",
  text: "The daemon would move to another folder without its data.",
  remedy: "move the data with the printed command, or use --leave-data",
  step: ({ hosts, names }) => ({
    ...fixThenUp(`Move the data of ${names} with the command that is printed above`),
    or: [{ advice: "leave the data behind", up: { limit: hosts, variables: [LEAVE_DATA] } }],
  }),
});

const FOLDER_UNUSABLE = condition({
  code: "folder-unusable",
  light: "policy",
  scope: "host",
  text: "The new daemon's folder is inaccessible or read-only.",
  remedy: "open the folder to its user, or choose another ringrift_path",
  step: fixAsReasonSays,
});

const TORCH_LOST = condition({
  code: "torch-lost",
  light: "policy",
  scope: "host",
  text: "The new daemon would lack the old one's torch.",
  remedy: "add venv_activate to the host's entry, or use --allow-no-torch",
  step: ({ names }) =>
    fixThenUp(`Give the new daemon of ${names} its torch, in the way that is described above`),
});

const FILES_FOREIGN = condition({
  code: "files-foreign",
  light: "policy",
  scope: "host",
  text: "Another user owns the daemon's files.",
  remedy: "run up with --chown",
  // The takeover's next step has the flag.
  step: () => undefined,
});

/** The agent's step that checks the new daemon's sources and packages. */
export const START_STEP = "start check";
/** The agent reports a rollback to this, in place of a release. */
export const OLD_DAEMON = "old daemon";

/** Returns whether an old daemon runs on a host that has never had a healthy release of ours. */
export const awaitsTakeover = (facts: Facts | undefined): boolean =>
  Boolean(facts?.oldDaemon) && facts?.release.good === null;

/** Returns whether the host's daemon is to be replaced. Such a host gets all its changes in its turn, or none. */
export const isReplaced = (facts: Facts | undefined): boolean =>
  awaitsTakeover(facts) || Boolean(facts?.succession);

/** Returns every reason for which the successor could not work, each with its remedy. */
export function successionHolds(spec: ActivateSpec, facts: Facts): Waiting[] {
  if (spec.state === "absent") return [];
  const manager = facts.oldDaemon && facts.keptManagers?.find(({ runsDaemon }) => runsDaemon);
  const holds = manager
    ? [
        hold(
          MANAGER_KEPT,
          `${manager.file} runs the old daemon, and ${manager.why}, so it is not stopped. Take the daemon out of it`,
        ),
      ]
    : [];
  if (!facts.succession) return holds;
  const { folder, closed, readOnly, foreign, leftBehind } = facts.succession;
  const { user } = spec.release;
  if (leftBehind && !isSet(LEAVE_DATA)) holds.push(dataHold(spec, folder, leftBehind.canRename));
  if (closed)
    holds.push(
      hold(
        FOLDER_UNUSABLE,
        `${user} may not enter ${closed}. Choose another ringrift_path, or run there: sudo chmod o+x ${shellWord(closed)}`,
      ),
    );
  if (readOnly)
    holds.push(
      hold(FOLDER_UNUSABLE, `${readOnly} is on a read-only file system. Mount it for writing`),
    );
  if (facts.oldEnvironment?.losesTorch && !isSet(ALLOW_NO_TORCH))
    holds.push(torchHold(facts.oldEnvironment));
  if (foreign && !isSet(CHOWN))
    holds.push(
      hold(
        FILES_FOREIGN,
        `${user} cannot write the daemon's files, which ${foreign.owner} owns. With ${CHOWN}=true, up changes their owner once the present daemon has stopped`,
      ),
    );
  return holds;
}

function torchHold({ interpreter, torchPrefix }: NonNullable<Facts["oldEnvironment"]>): Waiting {
  const why = `the old daemon's ${interpreter} has torch, which the new one would lack. ${ALLOW_NO_TORCH}=true goes on without it. To keep it, add`;
  if (torchPrefix === null) return hold(TORCH_LOST, `${why} torch to p2p:requirements`);
  const line = `venv_activate: source ${shellWord(`${torchPrefix}/bin/activate`)}`;
  return withLine(hold(TORCH_LOST, `${why} to its entry in the inventory`), line);
}

function dataHold({ release }: ActivatePresent, old: string, canRename: boolean): Waiting {
  const checkoutOf = (folder: string) => folder.replace(/\/ai-service$/, "");
  const folder = release.launch.workingDirectory;
  const isAlike = posix.basename(old) === posix.basename(folder);
  const [source, target] = isAlike ? [checkoutOf(old), checkoutOf(folder)] : [old, folder];
  const [from, to, above, user] = [source, target, posix.dirname(target), release.user].map(
    shellWord,
  );
  // After a rename, the link keeps the running daemon's paths valid. A copy of an open database would be damaged.
  const [how, command] = canRename
    ? ["To move it,", `mkdir -p ${above} && mv ${from} ${to} && ln -s ${to} ${from}`]
    : ["To copy it, stop the daemon, and", `mkdir -p ${to} && cp -aT ${from} ${to}`];
  const why = `its data would stay in ${old}, while the daemon moves to ${folder}. ${LEAVE_DATA}=true leaves it there. ${how} run as root there`;
  return withLine(hold(DATA_LEFT, why), `${command} && chown -R ${user}: ${to}`);
}
