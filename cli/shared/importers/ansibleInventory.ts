/** Collects the groups and hosts of an Ansible inventory from one or several files. Pure. */

import { quote } from "../../../hosts/finding";
import { MAX_HOSTS, tooManyHosts } from "./importedHost";

export type Variables = Readonly<Record<string, unknown>>;

export interface Group {
  readonly name: string;
  readonly parents: Set<Group>;
  vars: Variables;
  priority: number;
}

export interface AnsibleHost {
  readonly groups: Set<Group>;
  vars: Variables;
}

/** A file may name hosts this often, counting each host of a range. */
const MAX_ENTRIES = 20 * MAX_HOSTS;
/** Entries that differ in these variables describe different machines. */
const ADDRESS = ["host", "port"].map((part) => [`ansible_ssh_${part}`, `ansible_${part}`]);
const LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

export class AnsibleInventory {
  /** The hosts, in the order in which they first appear. */
  readonly hosts = new Map<string, AnsibleHost>();
  /** What could not be read. */
  readonly ignored = new Set<string>();
  private readonly groups = new Map<string, Group>();
  private entries = 0;

  /** Returns a group, which is created on first use. */
  group(name: string): Group {
    return this.groups.getOrInsert(name, { name, parents: new Set(), vars: {}, priority: 1 });
  }

  setVariables(name: string, variables: Variables): void {
    const group = this.group(name);
    const { ansible_group_priority: priority, ...others } = variables;
    if (priority !== undefined && !Number.isInteger(Number(priority)))
      throw new Error(`ansible_group_priority of ${quote(name)} is not a number`);
    if (priority !== undefined) group.priority = Number(priority);
    group.vars = { ...group.vars, ...others };
  }

  addChild(parentName: string, childName: string): void {
    const [parent, child] = [this.group(parentName), this.group(childName)];
    if (withAncestors([parent]).has(child))
      throw new Error(`the group ${quote(childName)} contains itself`);
    child.parents.add(parent);
  }

  /**
   * Adds hosts to a group.
   * @param pattern a name, which may have ranges and a port: `web[01:03].example:2222`
   */
  addHosts(group: string, pattern: string, variables: Variables): void {
    const [, address = pattern, port] =
      /^\[(.+)\]:(\d+)$/.exec(pattern) ?? /^((?:[^:[\]]|\[[^\]]*\])*):(\d+)$/.exec(pattern) ?? [];
    const ofPattern = port === undefined ? {} : { ansible_port: port };
    for (const name of expandRanges(address)) {
      // Ansible takes the port only where a host first appears.
      const host: AnsibleHost = this.hosts.get(name) ?? { groups: new Set(), vars: ofPattern };
      const before = host.vars;
      host.groups.add(this.group(group));
      host.vars = { ...before, ...variables };
      if (this.hosts.has(name))
        for (const entry of [before, { ...ofPattern, ...variables }]) this.nameLost(name, entry);
      this.hosts.set(name, host);
      if (this.hosts.size > MAX_HOSTS) throw tooManyHosts();
      if (++this.entries > MAX_ENTRIES) throw new Error(`it has more than ${MAX_ENTRIES} entries`);
    }
  }

  /** Names an entry whose address or port is lost, because Ansible makes one host of all entries with one name. */
  private nameLost(name: string, entry: Variables): void {
    const addressOf = (variables: Variables = {}): unknown[] =>
      ADDRESS.map((keys) => keys.map((key) => variables[key]).find((one) => one !== undefined));
    const [own, kept] = [addressOf(entry), addressOf(this.hosts.get(name)?.vars)];
    if (own.every((part, index) => part === undefined || part === kept[index])) return;
    const [address = name, port] = own.map((part) => (typeof part === "string" ? part : undefined));
    const place = port === undefined ? address : `${address} port ${port}`;
    this.ignored.add(
      `${place} (merged with another entry named ${name}; give it a name of its own)`,
    );
  }

  /** Returns a host's groups except `all`, from the weakest to the strongest: by depth, priority and name. */
  groupsOf(host: AnsibleHost): Group[] {
    const groups = [...withAncestors(host.groups)].filter(
      ({ name }) => name !== "all" && name !== "ungrouped",
    );
    if (groups.length === 0) return [this.group("ungrouped")];
    const depths = new Map<Group, number>();
    const depthOf = (group: Group): number => {
      if (group.name === "all") return 0;
      const depth = depths.get(group) ?? 1 + Math.max(0, ...[...group.parents].map(depthOf));
      depths.set(group, depth);
      return depth;
    };
    return groups.sort(
      (a, b) => depthOf(a) - depthOf(b) || a.priority - b.priority || (a.name < b.name ? -1 : 1),
    );
  }
}

function withAncestors(groups: Iterable<Group>): Set<Group> {
  const all = new Set(groups);
  // The loop also visits what it adds.
  for (const { parents } of all) for (const parent of parents) all.add(parent);
  return all;
}

function expandRanges(pattern: string): string[] {
  const range = /^([^[]*)\[(\d*|[a-z]):(\d+|[a-z])(?::(\d+))?\](.*)$/i.exec(pattern);
  if (!range) {
    // An IPv6 address in brackets is no range.
    if (!pattern.includes("[") || /^\[[\da-f:.]+\]$/i.test(pattern)) return [pattern];
    throw new Error(`${quote(pattern)} has an invalid range: expected [1:9], [01:20:2] or [a:f]`);
  }
  const [, before = "", start = "", end = "", step = "1", after = ""] = range;
  const isLetter = /[a-z]/i.test(start);
  const toNumber = (text: string): number => (isLetter ? LETTERS.indexOf(text) : Number(text));
  const toText = (value: number): string =>
    isLetter
      ? LETTERS.charAt(value)
      : String(value).padStart(start.startsWith("0") ? start.length : 0, "0");
  const [first, last, stride] = [toNumber(start), toNumber(end), Math.max(1, Number(step))];
  if (!(first <= last)) throw new Error(`the range ${quote(pattern)} has no hosts`);
  const tails = expandRanges(after);
  if (((last - first) / stride) * tails.length >= MAX_HOSTS)
    throw new Error(`the range ${quote(pattern)} has too many hosts`);
  const names: string[] = [];
  for (let value = first; value <= last; value += stride)
    names.push(...tails.map((tail) => `${before}${toText(value)}${tail}`));
  return names;
}
