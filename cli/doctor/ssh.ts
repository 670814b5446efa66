/** Checks the keys with which a run would log in to the hosts. No host is contacted. */

import { counted } from "../../components/fleet/common/amounts";
import { hostList } from "../../components/shared/hostList";
import { findExecutable } from "../../components/shared/pulumiFiles/executables";
import { whyInvalid } from "../../components/ssh/certificate";
import { type Credential, Credentials, BEFORE_SSH_ADD } from "../../components/ssh/credentials";
import { DialFailure } from "../../components/ssh/failure";
import { FIDO_KEY, readKeyFile } from "../../components/ssh/keyFile";
import { Agent, type Identities } from "../../components/ssh/sshAgent";
import { isSelfManaged } from "../../hosts/plan/selfManaged";
import { type Connection, type FleetPlan } from "../../hosts/plan/types";
import { type Check, failed, ok, reasonOf, skipped, warning } from "./check";

/** By default, sshd hangs up after this many keys. */
const MAX_AUTH_TRIES = 6;
const SHOWN_HOSTS = 3;
const OTHER_KEY = "authorize a key that needs no token on the hosts, and name it with ssh_key";
const RENEW = "get a new certificate, or remove this one if the hosts accept the key alone";

export async function checkSsh(plan: FleetPlan | undefined): Promise<Check[]> {
  const client = findExecutable("ssh", process.env["PATH"])
    ? []
    : [warning("ssh", "there is no ssh client, which fleet ssh needs", "install OpenSSH's client")];
  const agent = await checkAgent();
  if (!plan) return [...client, agent, skipped("ssh key", "needs the inventory")];
  const hosts = [...plan.hosts].flatMap(([name, host]) =>
    host.action === "deploy" && !isSelfManaged(host) ? [[name, host.connection] as const] : [],
  );
  if (hosts.length === 0) return [...client, agent, skipped("ssh key", "no host is deployed")];
  return [...client, agent, ...(await checkKeys(hosts)), checkHostKeys(hosts)];
}

type Hosts = readonly (readonly [name: string, connection: Connection])[];

async function checkAgent(): Promise<Check> {
  const socket = process.env["SSH_AUTH_SOCK"];
  if (!socket) return skipped("ssh agent", "SSH_AUTH_SOCK is not set");
  const agent = new Agent(socket);
  const held = await agent.identities().catch(() => undefined);
  agent.close();
  return held
    ? ok("ssh agent", `holds ${contentsOf(held)}`)
    : warning("ssh agent", `${socket} does not answer`, 'start one: eval "$(ssh-agent)"; ssh-add');
}

function contentsOf({ keys, certified, hasFido }: Identities): string {
  return [
    counted(keys.length, "usable key"),
    ...(certified.length > 0 ? [counted(certified.length, "certificate")] : []),
    ...(hasFido ? [FIDO_KEY] : []),
  ].join(" and ");
}

async function checkKeys(hosts: Hosts): Promise<Check[]> {
  const users = new Map<string | null, Set<string>>();
  for (const [name, connection] of hosts)
    for (const { keyPath } of connection.jump ? [connection, connection.jump] : [connection])
      users.getOrInsert(keyPath, new Set()).add(name);
  const credentials = new Credentials();
  const checks = [...users].map(async ([keyPath, names]) => {
    const whose = `for ${hostList([...names], SHOWN_HOSTS)}`;
    try {
      return await judgeKey(keyPath, await credentials.get(keyPath), whose);
    } catch (error) {
      const [why, load] = reasonOf(error).split(BEFORE_SSH_ADD);
      const fix =
        error instanceof DialFailure && error.keyFault === "needs-ssh"
          ? OTHER_KEY
          : (load ?? "name the key with ssh_key, or load it into an ssh agent with ssh-add");
      return failed("ssh key", `${why} (${whose})`, fix);
    }
  });
  return Promise.all(checks).finally(() => credentials.close());
}

async function judgeKey(
  keyPath: string | null,
  credential: Credential,
  whose: string,
): Promise<Check> {
  const faults = credential.certified.map(({ certificate }) => whyInvalid(certificate, Date.now()));
  const valid = credential.certified.find((_, index) => faults[index] === undefined);
  const message = `${credential.label}${valid ? ` with ${valid.certificate.label}` : ""}, ${whose}`;
  // Only a host can say whether it accepts the remaining keys, so these are warnings.
  const [unused] = credential.leftOut;
  if (!valid && faults.length > 0) return warning("ssh key", `${message}: ${faults.at(-1)}`, RENEW);
  if (!valid && unused)
    return warning("ssh key", `${message}: ${unused.why}`, unused.isFido ? OTHER_KEY : RENEW);
  if (credential.kind === "key" || credential.isPicked) return ok("ssh key", message);
  const length = credential.agent.keys.length + (valid ? 1 : 0);
  if (length > MAX_AUTH_TRIES)
    return warning(
      "ssh key",
      `${message}: there are ${length}, and sshd hangs up after ${MAX_AUTH_TRIES} by default`,
      "name the key or its .pub file with ssh_key",
    );
  const isIntended = keyPath === null || (await readKeyFile(keyPath)).kind === "encrypted";
  return isIntended
    ? ok("ssh key", message)
    : warning("ssh key", message, "correct ssh_key, unless the agent has the key, as in CI");
}

function checkHostKeys(hosts: Hosts): Check {
  const unpinned = hosts.filter(
    ([, { hostKey, jump }]) => hostKey === null || jump?.hostKey === null,
  );
  if (unpinned.length === 0) return ok("host keys", "all are pinned");
  const names = hostList(
    unpinned.map(([name]) => name),
    SHOWN_HOSTS,
  );
  return warning("host keys", `not pinned, so up leaves them out: ${names}`, "npx fleet trust");
}
