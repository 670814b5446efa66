import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { groupName, parseHierarchies } from "../../lab/fleet/cgroups";

/** Ten times the default, in cgroup v1 and v2. */
const WEIGHTS = { "cpu.shares": 10_240, "cpu.weight": 1_000 };

/**
 * Lets a lab's hosts compute before other tests do, for tests with time limits. By default, all hosts of a lab together
 * get as much processor time as one command outside it.
 */
export function preferLab(id: string): void {
  for (const { path } of parseHierarchies(readFileSync("/proc/mounts", "utf8")))
    for (const [name, weight] of Object.entries(WEIGHTS)) {
      const file = join(path, groupName(id), name);
      if (existsSync(file)) writeFileSync(file, String(weight));
    }
}
