/** Looks at the daemons and checkouts of a lab's hosts, from within the hosts. */

import { groupOf, type Machine } from "../hosts/machine";
import { type Lab } from "./lab";

/** Runs a script as the daemon's user. @returns its output, or null if it fails */
export async function inCheckout(
  lab: Lab,
  machine: Machine,
  script: string,
): Promise<string | null> {
  const asUser = [
    "setpriv",
    `--reuid=${machine.user}`,
    `--regid=${groupOf(machine)}`,
    "--init-groups",
  ];
  const shell = ["sh", "-c", `cd "$1" && ${script}`, "sh", machine.checkout ?? "."];
  const { code, stdout } = await lab.inside(machine.name, [...asUser, ...shell]);
  return code === 0 ? stdout : null;
}

/** @returns the SHA-256 of a file in the checkout, or null if it is missing */
export async function checksum(lab: Lab, machine: Machine, file: string): Promise<string | null> {
  return (await inCheckout(lab, machine, `sha256sum ${file}`))?.split(" ")[0] ?? null;
}

/** Asks a host's daemon; a body makes it a POST. @returns null unless it answers with success */
export async function request<T>(
  lab: Lab,
  machine: Machine,
  path: string,
  body?: object,
): Promise<T | null> {
  const data = body === undefined ? [] : ["--json", JSON.stringify(body)];
  const url = `http://127.0.0.1:${machine.port}${path}`;
  const curl = ["curl", "--silent", "--fail", "--max-time", "20", ...data, url];
  const { code, stdout } = await lab.inside(machine.name, curl);
  return code === 0 ? (JSON.parse(stdout) as T) : null;
}
