import {
  createMasker,
  equalValues,
  hasSecret,
  isMap,
  isSecret,
  lowerOutputs,
  lowerReferences,
  mapEntries,
  secret,
  secretTexts,
  someValue,
  unwrap,
  unwrapSecrets,
  type Value,
  type ValueMap,
} from "../../engine/wire";

/** The secrets of a request: unwrapped for the provider, masked in texts, marked again in the response. */
export interface SecretScope {
  /** The values without secret marks. */
  open(values: ValueMap): ValueMap;
  /** Masks this request's secrets in a text. */
  mask(text: string): string;
  /**
   * Restores secret marks: on values that were secret under the same name, on the named ones (`key`, `key.field`), and
   * on any new value whose text contains a secret of the request.
   */
  seal(values: ValueMap, from: ValueMap, alwaysSecret?: readonly string[]): ValueMap;
}

/**
 * @param received values with their marks; their secrets are masked
 */
export function createSecretScope(received: readonly ValueMap[]): SecretScope {
  const texts = new Set(received.flatMap((values) => secretTexts(lowerOutputs(values))));
  const mask = createMasker(texts);
  return {
    mask,
    open: (values) => unwrapSecrets(lowerReferences(lowerOutputs(values))),
    seal(values, from, alwaysSecret = []) {
      const declared = alwaysSecret.map((path) => path.split("."));
      const given = lowerReferences(lowerOutputs(from));
      const marked = mapEntries(values, (value, key) => {
        const source = Object.hasOwn(given, key) ? given[key] : undefined;
        if (source === undefined) return leaks(value, mask) ? secret(value) : value;
        // An unchanged value keeps its marks where they were.
        if (equalValues(unwrapSecrets(source), value)) return source;
        return hasSecret(source) ? secret(value) : value;
      });
      return declared.reduce<ValueMap>((map, path) => markPath(map, path), marked);
    },
  };
}

/** True when a text inside the value contains a known secret. */
function leaks(value: Value, mask: (text: string) => string): boolean {
  return someValue(value, (item) => typeof item === "string" && mask(item) !== item);
}

/** Marks a property, or one field inside it. Absent ones stay absent. */
function markPath(map: ValueMap, [key = "", ...rest]: readonly string[]): ValueMap {
  const value = map[key];
  if (value === undefined) return map;
  if (rest.length === 0) return { ...map, [key]: secret(value) };
  const inner = unwrap(value);
  if (!isMap(inner)) return map;
  const marked = markPath(inner, rest);
  return { ...map, [key]: isSecret(value) ? secret(marked) : marked };
}
