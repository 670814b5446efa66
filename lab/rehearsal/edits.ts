/** Recognises the team's faults in a checkout, and makes their edits in a copy or as a patch. */

import { readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { createTwoFilesPatch } from "diff";
import { type Fault, FAULTS } from "../../components/ringrift/faults";

export interface Edits {
  /** The faults that the checkout has. */
  readonly found: readonly Fault[];
  /** The faults whose edit does not fit the file, because the code around them has changed. */
  readonly unfit: readonly Fault[];
  /** The text of each edited file, by its path below `ai-service`. */
  readonly files: ReadonlyMap<string, { readonly before: string; readonly after: string }>;
}

const hasFault = (text: string, { sign }: Fault): boolean => new RegExp(sign).test(text);

/** Returns the text without the fault, or null if one of the changes does not fit. */
function mend(text: string, fault: Fault): string | null {
  let result = text;
  for (const { find, put } of fault.changes) {
    if (!find.test(result)) return null;
    result = result.replace(find, put);
  }
  return hasFault(result, fault) ? null : result;
}

/** Reads an `ai-service` folder, and changes nothing in it. */
export function planEdits(folder: string, faults: readonly Fault[] = FAULTS): Edits {
  const found: Fault[] = [];
  const unfit: Fault[] = [];
  const files = new Map<string, { before: string; after: string }>();
  for (const fault of faults) {
    const path = join(folder, fault.file);
    if (!statSync(path, { throwIfNoEntry: false })?.isFile()) continue;
    const before = readFileSync(path, "utf8");
    if (!hasFault(before, fault)) continue;
    found.push(fault);
    const after = mend(files.get(fault.file)?.after ?? before, fault);
    if (after === null) unfit.push(fault);
    else files.set(fault.file, { before, after });
  }
  return { found, unfit, files };
}

export function applyEdits({ files }: Edits, copy: string): void {
  for (const [file, { after }] of files) writeFileSync(join(copy, file), after);
}

/** Renders a patch for `git apply` in the root of the repository that has this `ai-service` folder. */
export function renderPatch({ files }: Edits, folder: string): string {
  const prefix = basename(folder) === "ai-service" ? "ai-service/" : "";
  return [...files]
    .map(([file, { before, after }]) =>
      createTwoFilesPatch(`a/${prefix}${file}`, `b/${prefix}${file}`, before, after),
    )
    .join("");
}
