import { type ResourceState } from "../state/resource";
import { type ValueMap } from "../wire";
import { changedKeys, diffInputs, type DetailedDiff, type DiffKind } from "./objectDiff";
import { contains, parsePath } from "./propertyPath";

/** What a provider, or a comparison of the inputs, reports about a change. */
export interface Diff {
  changes: "none" | "some";
  replaceKeys: string[];
  changedKeys: string[];
  deleteBeforeReplace: boolean;
  detailed?: DetailedDiff;
}

export const NO_DIFF: Diff = {
  changes: "none",
  replaceKeys: [],
  changedKeys: [],
  deleteBeforeReplace: false,
};

/** A diff that replaces the resource because of one property. */
export function replaceBecause(key: string): Diff {
  return { ...NO_DIFF, changes: "some", replaceKeys: [key] };
}

/** Compares the inputs, for a provider that answers UNKNOWN. */
export function compareInputs(olds: ValueMap, news: ValueMap): Diff {
  const detailed = diffInputs(olds, news);
  const keys = changedKeys(detailed);
  if (keys.length === 0) return NO_DIFF;
  return { ...NO_DIFF, changes: "some", changedKeys: keys, detailed };
}

export type Step =
  | { kind: "same" }
  | { kind: "update"; diff: Diff }
  | { kind: "replace"; diff: Diff; deleteFirst: boolean };

export interface ReplaceOptions {
  replaceOnChanges: readonly string[];
  /** Overrides the provider's choice; undefined: the provider decides. */
  deleteBeforeReplace?: boolean;
}

const INIT_ERROR_KEY = "#initerror";

/** The step for an existing resource, given its diff. */
export function decide(old: ResourceState, diff: Diff, options: ReplaceOptions): Step {
  const hasInitErrors = (old.initErrors?.length ?? 0) > 0;
  const judged = applyReplaceOnChanges(diff, options.replaceOnChanges, hasInitErrors);
  if (judged.replaceKeys.length > 0 || old.pendingReplacement) {
    const deleteFirst = options.deleteBeforeReplace ?? judged.deleteBeforeReplace;
    return {
      kind: "replace",
      diff: judged,
      deleteFirst: deleteFirst || old.pendingReplacement === true,
    };
  }
  // A resource that is not initialised is updated without a change too, so that the provider waits for it again.
  if (judged.changes === "some" || hasInitErrors) return { kind: "update", diff: judged };
  return { kind: "same" };
}

/** Adds the properties of `replaceOnChanges` to those that the provider names. */
export function applyReplaceOnChanges(
  diff: Diff,
  replaceOnChanges: readonly string[],
  hasInitErrors: boolean,
): Diff {
  if (diff.changes === "none" && !hasInitErrors) return { ...diff, replaceKeys: [] };
  const paths = replaceOnChanges.flatMap((text) => {
    const path = parsePath(text);
    return path ? [path] : [];
  });
  if (paths.length === 0) return diff;
  const hits = (key: string): boolean => {
    const path = parsePath(key);
    return path !== undefined && paths.some((outer) => contains(outer, path));
  };
  const changed = [...diff.changedKeys, ...Object.keys(diff.detailed ?? {})];
  const keys = new Set([...diff.replaceKeys, ...changed.filter(hits)]);
  if (hasInitErrors && hits(INIT_ERROR_KEY)) keys.add(INIT_ERROR_KEY);
  return {
    ...diff,
    changes: keys.size > 0 ? "some" : diff.changes,
    replaceKeys: [...keys],
    detailed: diff.detailed && markReplaces(diff.detailed, hits),
  };
}

function markReplaces(detailed: DetailedDiff, hits: (key: string) => boolean): DetailedDiff {
  const entries = Object.entries(detailed).map(([key, diff]) => {
    const kind: DiffKind =
      hits(key) && !diff.kind.endsWith("-replace")
        ? (`${diff.kind}-replace` as DiffKind)
        : diff.kind;
    return [key, { ...diff, kind }];
  });
  return Object.fromEntries(entries) as DetailedDiff;
}
