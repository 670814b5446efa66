import { type Drift, type DriftText } from "../../../components/host/drift";

/** Returns what people read of the drift. */
export const textOf = (drift: readonly Drift[]): DriftText[] =>
  drift.map(({ what, want, is, detail }) => ({ what, want, is, ...(detail && { detail }) }));
