/** Walks the schema of the facts, and finds other well-formed values for each field. */

import { isDeepStrictEqual } from "node:util";
import * as z from "zod";
import { type Facts, factsSchema } from "../../../components/host/facts";

type Path = readonly (string | number)[];
type Schema = z.core.$ZodType;

export interface Lie {
  readonly path: Path;
  readonly value: unknown;
}

export const UNKNOWN_COMMIT = "9".padEnd(40, "a");
const TIMES = ["2020-01-01T00:00:00.000Z", "2099-01-01T00:00:00.000Z"];
/** The records of releases matter only in certain combinations of their fields, so more of them are made up. */
const RELEASE_WEIGHT = 4;
const TIME = /^\d{4}-\d\d-\d\dT/;

/** Returns a name such as `release.deploys.*.id`. */
export const fieldOf = (path: Path): string =>
  path.map((key) => (typeof key === "number" ? "*" : key)).join(".");

const isObject = (value: unknown): value is Record<string | number, unknown> =>
  typeof value === "object" && value !== null;

const distinct = (values: readonly unknown[]): unknown[] => [
  ...new Map(values.map((value) => [JSON.stringify(value), value])).values(),
];

/** Removes wrappers such as `optional`, and the limits on size of shared/untrusted.ts. */
function unwrap(schema: Schema): Schema {
  if (schema instanceof z.ZodPipe)
    return unwrap(schema.out instanceof z.ZodTransform ? schema.in : schema.out);
  const { innerType } = schema._zod.def as { innerType?: Schema };
  return innerType ? unwrap(innerType) : schema;
}

/** Returns a copy with the lie in it, or the facts themselves if they lack the field's parent. */
export function withLie<Value>(facts: Value, { path, value }: Lie): Value {
  const [key, ...rest] = path;
  if (key === undefined) return value as Value;
  if (!isObject(facts)) return facts;
  const copy = Array.isArray(facts) ? [...(facts as unknown[])] : { ...facts };
  return Object.assign(copy, { [key]: withLie(facts[key], { path: rest, value }) }) as Value;
}

/** Returns the same value, but notes the name of every field that is read in it. */
export function noteReads<Value>(value: Value, read: Set<string>, path: Path = []): Value {
  if (!isObject(value)) return value;
  return new Proxy(value, {
    get(target, key) {
      const item: unknown = Reflect.get(target, key);
      if (typeof key === "symbol") return item;
      const inner = [...path, Array.isArray(target) ? 0 : key];
      read.add(fieldOf(inner));
      return noteReads(item, read, inner);
    },
  });
}

/** Repeats the lies about a list's items with higher numbers in them, since a serial often decides which record counts. */
function asLaterRecords(list: unknown, lies: readonly Lie[], path: Path): Lie[] {
  if (!Array.isArray(list)) return [];
  return lies.flatMap((lie) => {
    const [index = 0, ...rest] = lie.path.slice(path.length);
    const item: unknown = list[Number(index)];
    const numbers = Object.entries(isObject(item) ? item : {}).flatMap(([key, value]) =>
      typeof value === "number" ? [[key, value + 50] as const] : [],
    );
    if (numbers.length === 0 || rest.length === 0) return [];
    const later = { ...(item as object), ...Object.fromEntries(numbers) };
    return [{ path: [...path, index], value: withLie(later, { path: rest, value: lie.value }) }];
  });
}

export class Lies {
  /** The values that any host has reported at any time, by field and by the field's last key. */
  private readonly seen = new Map<string, Map<string, unknown>>();

  /** @param variants how many values are made up for each list, mapping and absent object */
  constructor(
    private readonly random: () => number,
    private readonly variants: number,
  ) {}

  remember(value: unknown, path: Path = []): void {
    const names = path.length === 0 ? [] : [fieldOf(path), `*${path.at(-1)}`];
    for (const name of names)
      this.seen.set(
        name,
        (this.seen.get(name) ?? new Map<string, unknown>()).set(JSON.stringify(value), value),
      );
    if (!isObject(value)) return;
    for (const [key, item] of Object.entries(value))
      this.remember(item, [...path, Array.isArray(value) ? 0 : key]);
  }

  /** Returns the lies that a host with these facts could tell, and that the schema accepts. */
  about(facts: Facts): Lie[] {
    return this.below(factsSchema, facts, []);
  }

  private below(outer: Schema, truth: unknown, path: Path): Lie[] {
    const schema = unwrap(outer);
    const inner = this.partsOf(schema, truth).flatMap(([key, part]) =>
      this.below(part, Reflect.get(truth as object, key), [...path, key]),
    );
    if (path.length === 0) return inner;
    // The probe parses what a host says, which may replace a damaged value.
    const parsed = [...this.otherValues(schema, truth, path), null]
      .map((value) => z.safeParse(outer, value))
      .flatMap(({ success, data }) => (success ? [data] : []));
    const values = distinct(parsed).filter((value) => !isDeepStrictEqual(value, truth));
    return [
      ...values.map((value) => ({ path, value })),
      ...inner,
      ...asLaterRecords(truth, inner, path),
    ];
  }

  /** Returns the fields of an object, the first and last items of a list, and the entries of a mapping. */
  private partsOf(schema: Schema, truth: unknown): (readonly [string | number, Schema])[] {
    if (!isObject(truth)) return [];
    if (schema instanceof z.ZodObject) return Object.entries<Schema>(schema.shape);
    if (schema instanceof z.ZodRecord)
      return Object.keys(truth)
        .slice(0, 1)
        .map((key) => [key, schema.valueType]);
    if (!(schema instanceof z.ZodArray) || !Array.isArray(truth) || truth.length === 0) return [];
    return [...new Set([0, truth.length - 1])].map((index) => [index, schema.element]);
  }

  private otherValues(schema: Schema, truth: unknown, path: Path): unknown[] {
    const count = this.variants * (path[0] === "release" ? RELEASE_WEIGHT : 1);
    const times = (make: () => unknown) => Array.from({ length: count }, make);
    const reported = this.some([...(this.seen.get(fieldOf(path))?.values() ?? [])]);
    if (schema instanceof z.ZodArray) {
      const items = Array.isArray(truth) ? (truth as unknown[]) : [];
      const item = () => this.madeUp(schema.element, [...path, 0], this.pick(items));
      return [[], ...reported, ...times(() => [...items, item()])];
    }
    // The fields of an object that the host reports get their own lies.
    if (schema instanceof z.ZodObject && isObject(truth)) return [];
    if (schema instanceof z.ZodObject || schema instanceof z.ZodRecord)
      return [...reported, ...times(() => this.madeUp(schema, path))];
    return [...reported, ...this.plainValues(schema, path)];
  }

  /** Makes up a value with all of its fields. About half of them are taken from the model, if there is one. */
  private madeUp(outer: Schema, path: Path, model?: unknown): unknown {
    const schema = unwrap(outer);
    if (schema instanceof z.ZodObject)
      return Object.fromEntries(
        Object.entries<Schema>(schema.shape).map(([key, part]) => [
          key,
          this.madeUp(part, [...path, key], isObject(model) ? model[key] : undefined),
        ]),
      );
    if (model !== undefined && this.random() < 0.5) return model;
    if (schema instanceof z.ZodUnion) return this.madeUp(this.pick(schema.options), path);
    if (schema instanceof z.ZodArray) return [this.madeUp(schema.element, [...path, 0])];
    if (schema instanceof z.ZodRecord)
      return { h1: this.madeUp(schema.valueType, [...path, "h1"]) };
    const oneOf = (values: readonly unknown[]) =>
      this.pick(values.filter((value) => value !== undefined && z.safeParse(outer, value).success));
    const reported = oneOf([...(this.seen.get(`*${path.at(-1)}`)?.values() ?? [])]);
    return oneOf([reported, oneOf(this.plainValues(schema, path))]) ?? null;
  }

  private plainValues(schema: Schema, path: Path): unknown[] {
    if (schema instanceof z.ZodEnum) return [...schema.options];
    if (schema instanceof z.ZodLiteral) return [...schema.values];
    if (schema instanceof z.ZodBoolean) return [true, false];
    if (schema instanceof z.ZodNumber) return [0, 99];
    const key = String(path.at(-1));
    if (/commit/i.test(key)) return [UNKNOWN_COMMIT];
    const reported = [...(this.seen.get(`*${key}`)?.values() ?? [])];
    const isTime = /^(at|ofFleet)$|At$/.test(key) || reported.some((one) => TIME.test(String(one)));
    return isTime ? TIMES : ["h1"];
  }

  /** Returns a sample, because many fields have another value on every host. */
  private some(values: readonly unknown[]): unknown[] {
    const rest = [...values];
    return Array.from({ length: Math.min(this.variants, rest.length) }, () =>
      rest.splice(Math.floor(this.random() * rest.length), 1),
    ).flat();
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.random() * items.length)] as Item;
  }
}
