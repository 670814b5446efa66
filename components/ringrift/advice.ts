/** What we advise for the faults of a checkout. The recap, `fleet doctor`, the rehearsal and the manual share it. Pure. */

import { type Edit, type Fault, FAULTS, RATING_SCAN } from "./faults";

export const FAULTS_PAGE = "docs/troubleshoot/ringrift.md";

export type EditableFault = Fault & { readonly edit: Edit };

export interface AdvisedEdits {
  /** The faults whose edits we advise. */
  readonly edits: readonly EditableFault[];
  /** The faults whose edits would do harm in this code. */
  readonly withheld: readonly EditableFault[];
  /** The faults of evaluation and promotion, for which we have no edit. */
  readonly diagnosed: readonly Fault[];
}

/** @param ids what `FAULT_SIGNS` has found in a checkout */
export function adviceFor(ids: readonly string[]): AdvisedEdits {
  const found = FAULTS.filter(({ id }) => ids.includes(id));
  const editable = found.filter((fault): fault is EditableFault => fault.edit !== undefined);
  const withheld = editable.filter(({ link }) => link === "candidate" && ids.includes(RATING_SCAN));
  return {
    edits: editable.filter((fault) => !withheld.includes(fault)),
    withheld,
    diagnosed: found.filter(({ edit }) => edit === undefined),
  };
}

export const idsOf = (faults: readonly Pick<Fault, "id">[]): string[] => faults.map(({ id }) => id);

/** Says why the edits of these faults are not advised. */
export function whyUnmended(faults: readonly Fault[]): string {
  return `do not fix ${idsOf(faults).join(" or ")} before ${RATING_SCAN}: a long training would then replace the leader's candidate, and the scan of ratings could promote that model without an evaluation`;
}

/** Returns a text such as `3 known faults of evaluation and promotion`. */
export function countDiagnosed({ length }: readonly Fault[]): string {
  return `${length === 1 ? "a known fault" : `${length} known faults`} of evaluation and promotion`;
}

export const MEND_TOGETHER = `such faults have to be mended together; see ${FAULTS_PAGE}`;
