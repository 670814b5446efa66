/** Checks one host's entry for errors that prevent its deployment. */

import { quote, type Report } from "../finding";
import { STRICT_KEYS } from "../schema";
import { ACTIVE_WORDS, INACTIVE_WORDS, knownStatusFor } from "../status";
import { didYouMean } from "../suggestions";
import { isPlaceholder, type ReadHost } from "../unvalidated";

/** Returns the errors for which the host is refused. */
export function hostValueRules(host: ReadHost): Report[] {
  const pathOf = (key: string) => ["hosts", host.name, key];
  const reports: Report[] = [];
  for (const [key, value] of host.written) {
    if (STRICT_KEYS.has(key) && isPlaceholder(key, value)) {
      reports.push({
        code: "placeholder",
        path: pathOf(key),
        message: `${quote(value)} is a placeholder of the template`,
        hint: `fill in ${key}, or remove the key`,
      });
    }
  }
  if (host.ssh.host === "" && !host.written.has("ssh_host") && host.p2pManaged !== false) {
    reports.push({
      code: "missing-key",
      path: ["hosts", host.name, "ssh_host"],
      message: "ssh_host is missing: there is no way to log in",
      ...(host.isMac ? { hint: "for a Mac, write p2p_managed: false instead" } : {}),
    });
  }
  const { user, userInHost } = host.ssh;
  if (userInHost !== undefined && userInHost !== user) {
    reports.push({
      code: "ssh-user-conflict",
      path: pathOf("ssh_host"),
      message: `ssh_host says user ${quote(userInHost)}, ssh_user says ${quote(user)}`,
      hint: "keep the user in ssh_user only",
    });
  }
  if (host.status.kind === "unknown") {
    const words = [...ACTIVE_WORDS, ...INACTIVE_WORDS];
    reports.push({
      code: "status-unknown",
      path: pathOf("status"),
      message: `${quote(host.status.word)} is not a known status; a host with an unknown status is not changed`,
      hint: didYouMean(knownStatusFor(host.status.word)).hint ?? `known are ${words.join(", ")}`,
    });
  }
  return reports;
}
