export type PlainMapping = Readonly<Record<string, unknown>>;

/** Returns whether a value of YAML or JSON has keys, unlike a list or a scalar. */
export const isMapping = (value: unknown): value is PlainMapping =>
  value !== null && typeof value === "object" && !Array.isArray(value);
