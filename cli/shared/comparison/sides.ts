/** Declares the fleet from a commit and from the working tree. */

import { Console } from "node:console";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join, relative } from "node:path";
import { PassThrough } from "node:stream";
import { type Declaration, type Declare } from "../../../components/features/declared/types";
import { projectRoot } from "../../../components/shared/projectRoot";
import { readInventory } from "../inventory/inventoryFile";
import { safeLine } from "../terminal/terminal";
import { type Commit, isIgnored, isInRepository } from "./commit";
import { withoutPlaceholders } from "./secrets";
import { type Side } from "./settings";
import { sourcesOf, type StackSources } from "./sources";

export const WORKING_TREE = "the working tree";

export class UnplannedError extends Error {
  /** @param reason the program's own message */
  constructor(
    readonly side: string,
    readonly reason: string,
  ) {
    const lines = withoutPlaceholders(reason).split("\n").map(safeLine);
    super([`${side} cannot be planned:`, ...lines].join("\n  "));
  }
}

/** Both methods throw an UnplannedError if the program refuses what they read. */
export class Sides {
  /** Names the files whose changes cannot be shown, because the repository does not have them. */
  readonly uncommitted = new Set<string>();
  /** The commit names this base policy without having it, as it does with one that a script generates. */
  private absentPolicy: string | undefined;

  constructor(private readonly stack: string) {}

  committed(commit: Commit): Promise<Side> {
    const read = (path: string): string => {
      const [text] = commit.read(path);
      if (text === undefined) this.uncommitted.add(relative(".", path));
      return text ?? readInventory(path);
    };
    const readPolicy = (path: string): string => {
      const [text] = commit.read(path);
      if (text !== undefined) return text;
      this.absentPolicy = path;
      return existsSync(path) && isInRepository(path) ? read(path) : "{}";
    };
    return sideOf(commit.title, () => sourcesOf(this.stack, read, readPolicy));
  }

  /** @param last is null for a stack that was never deployed */
  workingTree(last: Declaration | null): Promise<Side> {
    // A pull request could otherwise print any JSON file of this machine, by naming it as its base policy.
    const readPolicy = (path: string): string => {
      const isElsewhere = existsSync(path)
        ? !isInRepository(path)
        : path === this.absentPolicy || isIgnored(path);
      if (!isElsewhere) return readInventory(path);
      this.uncommitted.add(relative(".", path));
      return "{}";
    };
    return sideOf(WORKING_TREE, () => sourcesOf(this.stack, readInventory, readPolicy), last);
  }
}

async function sideOf(
  title: string,
  read: () => StackSources,
  last?: Declaration | null,
): Promise<Side> {
  const { declare } = createRequire(join(projectRoot(), "package.json"))(
    "./bin/runtime/declare.js",
  ) as { declare: Declare };
  // Without an engine, the SDK prints a run's warnings. They are about the fleet, and not about the change.
  const { console } = globalThis;
  globalThis.console = new Console(new PassThrough().resume());
  try {
    const sources = read();
    return { sources, declared: await declare(sources, last) };
  } catch (error) {
    throw new UnplannedError(title, (error as Error).message);
  } finally {
    globalThis.console = console;
  }
}
