/** Recognises the team's faults in a checkout, and makes their edits in a copy or as a patch. */

import { readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { createTwoFilesPatch } from "diff";
import { type EditableFault } from "../../components/ringrift/advice";
import { FAULT_SIGNS, type Sign } from "../../components/ringrift/faults";

export interface Edits {
  /** The faults whose edit does not fit the file, because the code around them has changed. */
  readonly unfit: readonly EditableFault[];
  /** The text of each edited file, by its path below `ai-service`. */
  readonly files: ReadonlyMap<string, { readonly before: string; readonly after: string }>;
}

/** Line endings are read as a probe reads them. */
const matches = (text: string, { sign }: Sign): boolean =>
  new RegExp(sign).test(text.replaceAll("\r\n", "\n"));

/** Returns the IDs that a probe would report for this `ai-service` folder. */
export function findFaults(folder: string): string[] {
  const found = FAULT_SIGNS.filter((sign) => {
    const path = join(folder, sign.file);
    return (
      statSync(path, { throwIfNoEntry: false })?.isFile() &&
      matches(readFileSync(path, "utf8"), sign)
    );
  });
  return [...new Set(found.map(({ id }) => id))];
}

/** Makes the edits of faults that an `ai-service` folder has, in memory. */
export function planEdits(folder: string, faults: readonly EditableFault[]): Edits {
  const unfit: EditableFault[] = [];
  const files = new Map<string, { before: string; after: string }>();
  for (const fault of faults) {
    const { file, edit } = fault;
    const before = readFileSync(join(folder, file), "utf8");
    const after = (files.get(file)?.after ?? before).replace(edit.find, edit.put);
    if (matches(after, fault)) unfit.push(fault);
    else files.set(file, { before, after });
  }
  return { unfit, files };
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
