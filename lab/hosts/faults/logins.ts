/** Login problems of rented machines. Each one changes a file of the host. */

import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { LabError } from "../../fleet/labError";
import { rootFromOutside } from "../boot";
import { homeOf, type Machine } from "../machine";
import { type Fault, onHost, PORT_OWNER } from "./fault";
import { WRONG_USER_SECONDS } from "./summaries";

// sshd rereads its configuration on SIGHUP and keeps open sessions.
const RELOAD_SSHD = `${PORT_OWNER}kill -HUP "$(owner 22)"\n`;

interface Change {
  readonly path: (machine: Machine) => string;
  /** The new text of the file; gets an empty one if the file does not exist. */
  readonly edit: (text: string) => string;
  /** Whether our commands no longer run. @default false */
  readonly cutsOff?: boolean;
  /** Whether sshd has to reload. @default false */
  readonly isForSshd?: boolean;
}

interface Made {
  readonly path: string;
  /** null: the file did not exist. */
  readonly before: string | null;
}

function loginFault({ path, edit, cutsOff = false, isForSshd = false }: Change): Fault {
  return {
    cutsOff,
    endsWithRestart: false,
    make: async (lab, machine): Promise<Made> => {
      const inside = path(machine);
      const file = rootFromOutside(lab, machine.name) + inside;
      const before = existsSync(file) ? readFileSync(file, "utf8") : null;
      writeFileSync(file, edit(before ?? ""));
      if (isForSshd) await onHost(lab, machine, "reload sshd", RELOAD_SSHD);
      return { path: inside, before };
    },
    undo: async (lab, machine, made) => {
      const { path: inside, before } = made as Made;
      const file = rootFromOutside(lab, machine.name) + inside;
      if (before === null) rmSync(file, { force: true });
      else writeFileSync(file, before);
      if (isForSshd) await onHost(lab, machine, "reload sshd", RELOAD_SSHD);
    },
  };
}

const keysOf = ({ user }: Machine): string => `${homeOf(user)}/.ssh/authorized_keys`;
/**
 * @param command replaces the command of every login
 */
const forced = (command: string) => (keys: string) =>
  keys.replace(/^ssh-/gm, `command="${command.replaceAll('"', '\\"')}" ssh-`);

/** The login user may become root, but sudo asks for a password. */
export const sudoPassword = loginFault({
  path: ({ name, user }) => {
    if (user !== "root") return `/etc/sudoers.d/90-${user}`;
    throw new LabError("input", `${name}: its login is root, who needs no sudo`);
  },
  edit: (text) => text.replaceAll("NOPASSWD:", ""),
});

/** Like cloud-init's entry for root: prints a message and ends after ten seconds. */
export const wrongUser = loginFault({
  path: keysOf,
  edit: forced(
    `echo 'Please login as the user "ubuntu" rather than the user "root".';echo;sleep ${WRONG_USER_SECONDS};exit 142`,
  ),
  cutsOff: true,
});

/** The login waits at a prompt. */
export const loginWaits = loginFault({
  path: keysOf,
  edit: forced("echo 'Accept the new terms of use to go on [y/N]'; exec sleep 100000"),
  cutsOff: true,
});

/** A login script that prints JSON without a final newline. */
export const loginTalks = loginFault({
  path: ({ user }) => `${homeOf(user)}/.bashrc`,
  edit: (text) => `printf '{"instance": "ready"}\\n{"gpus": 8}'\n${text}`,
});

/** sshd accepts one session per connection. */
export const oneSession = loginFault({
  path: () => "/etc/ssh/sshd_config.d/10-sessions.conf",
  edit: () => "MaxSessions 1\n",
  isForSshd: true,
});
