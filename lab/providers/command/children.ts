/** Process groups of running local commands. */
const groups = new Set<number>();

/** Registers a process group to be killed on exit. */
export function remember(group: number): void {
  groups.add(group);
}

export function forget(group: number): void {
  groups.delete(group);
}

/** Kills a process group, if it still exists. */
export function killGroup(group: number): void {
  try {
    process.kill(-group, "SIGKILL");
  } catch {
    // It no longer exists.
  }
}

/** Kills every remaining group: a local command must not outlive its engine. */
export function killAll(): void {
  for (const group of groups) killGroup(group);
}
