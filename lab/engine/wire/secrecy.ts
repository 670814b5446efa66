import { hasSecret, isMap, isSecret, secret, signatureOf, type Value, type ValueMap } from ".";

/**
 * Restores the secret marks of values that went to a provider without support for secrets. Marks are matched by name.
 * Where the secret was nested, the nearest property that both sides have is marked as a whole.
 */
export function remarkSecrets(outputs: ValueMap, inputs: ValueMap): ValueMap {
  const result: ValueMap = { ...outputs };
  for (const [key, input] of Object.entries(inputs)) {
    const output = result[key];
    if (output === undefined || isSecret(output)) continue;
    if (isPlainMap(output) && isPlainMap(input)) result[key] = remarkSecrets(output, input);
    else if (hasSecret(input)) result[key] = secret(output);
  }
  return result;
}

/** Marks the outputs that the program names, and those whose input of the same name is secret. */
export function markOutputs(
  outputs: ValueMap,
  inputs: ValueMap,
  additional: readonly string[],
): ValueMap {
  const result: ValueMap = { ...outputs };
  for (const [key, value] of Object.entries(outputs)) {
    if (additional.includes(key) || isSecret(inputs[key])) result[key] = secret(value);
  }
  return result;
}

function isPlainMap(value: Value): value is ValueMap {
  return isMap(value) && signatureOf(value) === undefined;
}
