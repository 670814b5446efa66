import { EngineError } from "../errors";
import { type ValueMap } from "../wire";
import { parsePath, resetPath } from "./propertyPath";

export interface Ignored {
  inputs: ValueMap;
  /** Paths that could not be restored, because an element was added or removed on the way. */
  failed: string[];
}

/**
 * New inputs in which every ignored path has its old value; `*` covers all. A new resource has no old inputs, so
 * nothing is ignored.
 * @throws EngineError on an invalid property path
 */
export function ignoreChanges(
  news: ValueMap,
  olds: ValueMap | undefined,
  paths: readonly string[],
): Ignored {
  if (!olds || paths.length === 0) return { inputs: news, failed: [] };
  if (paths.includes("*")) return { inputs: structuredClone(olds), failed: [] };
  const inputs = structuredClone(news);
  const failed = paths.filter((text) => {
    const path = parsePath(text);
    if (!path) throw new EngineError(`ignoreChanges: "${text}" is not a property path`);
    return !resetPath(path, structuredClone(olds), inputs);
  });
  return { inputs, failed };
}
