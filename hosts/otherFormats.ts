/** Recognizes an Ansible inventory or an ssh_config that was given in place of our inventory. */

import { isMapping } from "./mapping";

/** Names the format as it appears in messages. */
export type OtherFormat = "an Ansible inventory" | "an ssh_config";

/** Returns whether this is an Ansible inventory: groups that hold `hosts`, `children` or `vars`. */
export function isAnsibleYaml(root: unknown): boolean {
  if (!isMapping(root) || "p2p_voters" in root) return false;
  const { hosts, ...groups } = root;
  const bodies = Object.values(groups).filter((body) => body !== null);
  const isGroup = (body: unknown) =>
    isMapping(body) &&
    Object.keys(body).length > 0 &&
    Object.keys(body).every((key) => ["hosts", "children", "vars"].includes(key));
  return hosts === undefined && bodies.length > 0 && bodies.every(isGroup);
}

/** Returns the probable format of a text that is not a YAML mapping. */
export function recogniseText(text: string): OtherFormat | undefined {
  const head = text.slice(0, 100_000);
  if (
    /^[ \t]*Host[ \t=]+\S/im.test(head) &&
    /^[ \t]*(HostName|User|Port|IdentityFile)[ \t=]/im.test(head)
  )
    return "an ssh_config";
  const hasSection = /^\[[\w.:-]+\][ \t]*(#.*)?\r?$/m.test(head);
  const hasVariable = /^[^\s#=]+[ \t].*\bansible_\w{1,60}=/m.test(head);
  return hasVariable || (hasSection && !/^hosts:/m.test(head)) ? "an Ansible inventory" : undefined;
}
