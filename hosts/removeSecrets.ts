/** Removes the secrets from an inventory's text, also those in comments and behind aliases. */

import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  type Node,
  parseDocument,
  type Scalar,
  visit,
} from "yaml";
import { type Path } from "./finding";
import { isSecret, nameAt, shownLine } from "./secrets";

/**
 * @param keptKey is the one key whose secrets stay
 * @returns whether the document was changed
 */
export function removeSecrets(document: Document, keptKey?: string): boolean {
  const secrets = secretNodes(document, keptKey);
  let hasComments = hideInComments(document);
  visit(document, (key, node) => {
    if (isNode(node)) hasComments = hideInComments(node) || hasComments;
    const value = isPair(node) ? node.value : node;
    if (key === "value" || !isScalar(value) || !secrets.has(value)) return undefined;
    if (!value.anchor) return visit.REMOVE;
    // Its aliases need the anchor.
    Object.assign(value, { value: null, source: "null", type: undefined, tag: undefined });
    return undefined;
  });
  return secrets.size > 0 || hasComments;
}

/** Returns an inventory's text without its secrets. A text that has none, or is no YAML, is returned as it is. */
export function withoutSecrets(text: string): string {
  const document = parseDocument(text, { merge: true });
  const isChanged = document.errors.length === 0 && removeSecrets(document);
  return isChanged ? document.toString({ lineWidth: 0 }) : text;
}

function secretNodes(document: Document, keptKey: string | undefined): Set<Scalar> {
  const [secrets, kept] = [new Set<Scalar>(), new Set<Scalar>()];
  const anchors = new Map<string, Node>();
  const search = (node: unknown, path: Path, above: readonly unknown[]): void => {
    if (!isNode(node) || above.includes(node)) return;
    const chain = [...above, node];
    if (node.anchor && !above.some(isAlias)) anchors.set(node.anchor, node);
    if (isAlias(node)) {
      // A collection was searched at its anchor. Only a name that makes all its values secret adds to that.
      const target = anchors.get(node.source);
      if (isScalar(target) || isSecret(nameAt(path), "text")) search(target, path, chain);
    } else if (isMap(node)) {
      for (const { key, value } of node.items) search(value, [...path, String(key)], chain);
    } else if (isSeq(node)) {
      node.items.forEach((item, index) => search(item, [...path, index], chain));
    } else if (isSecret(nameAt(path), node.source ?? "")) {
      (path.at(-1) === keptKey ? kept : secrets).add(node);
    }
  };
  search(document.contents, [], []);
  return new Set([...secrets].filter((node) => !kept.has(node)));
}

/** @returns whether a comment was changed */
function hideInComments(owner: Pick<Node, "comment" | "commentBefore">): boolean {
  let isChanged = false;
  for (const place of ["comment", "commentBefore"] as const) {
    const shown = owner[place]?.split("\n").map(shownLine).join("\n");
    if (shown === undefined || shown === owner[place]) continue;
    owner[place] = shown;
    isChanged = true;
  }
  return isChanged;
}
