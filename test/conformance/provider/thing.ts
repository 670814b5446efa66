import * as crypto from "node:crypto";
import { plain, type Properties, secret, unknownMark } from "./values";

/** Inputs of `conf:index:Thing`. They control all of its behaviour, so that each program shows what it tests. */
export interface ThingInputs {
  /** Any value; a change updates the resource. */
  readonly value?: unknown;
  /** A change replaces the resource. */
  readonly identity?: unknown;
  /** Whether the provider requests delete-before-replace. @default false */
  readonly deleteFirst?: boolean;
  /** "unknown": Diff answers DIFF_UNKNOWN. */
  readonly diff?: "unknown";
  /** Duration of every changing call in milliseconds. @default 0 */
  readonly slow?: number;
  /** Returned as the secret output `token`. */
  readonly tokenText?: string;
  /** Calls that fail: check, diff, create, update, delete; partial: created, but not ready. */
  readonly failOn?: string[];
  /** Error message. @default "as told" */
  readonly failText?: string;
  /** Appended to the error message. */
  readonly quote?: string;
  /** Filled in by Check. @default "small" */
  readonly size?: string;
}

/** The result of Diff, before it is converted to a message. */
export interface ThingDiff {
  readonly changes: "none" | "some" | "unknown";
  readonly diffs: string[];
  readonly replaces: string[];
  readonly deleteBeforeReplace: boolean;
}

/** Whether a call should fail, according to its inputs. */
export function isToldToFail(inputs: Properties, call: string): boolean {
  const calls = plain(inputs["failOn"]);
  return Array.isArray(calls) && calls.includes(call);
}

/** Message of a requested failure. */
export function failureText(inputs: Properties): string {
  const text = String(plain(inputs["failText"]) ?? "as told");
  const quote = plain(inputs["quote"]);
  return quote === undefined ? text : `${text}: '${String(quote)}'`;
}

/** Inputs with the provider's defaults filled in. */
export function withDefaults(news: Properties): Properties {
  return { size: "small", ...news };
}

/** Compares old and new inputs key by key. */
export function diffThing(olds: Properties, news: Properties): ThingDiff {
  const keys = [...new Set([...Object.keys(olds), ...Object.keys(news)])].sort();
  const isChanged = (key: string) =>
    !key.startsWith("__") && JSON.stringify(plain(olds[key])) !== JSON.stringify(plain(news[key]));
  const diffs = keys.filter(isChanged);
  return {
    changes: news["diff"] === "unknown" ? "unknown" : diffs.length > 0 ? "some" : "none",
    diffs,
    replaces: diffs.filter((key) => key === "identity"),
    deleteBeforeReplace: news["deleteFirst"] === true,
  };
}

/** Short digest of a value, for comparison without revealing it. */
function digest(value: unknown): string {
  const text = JSON.stringify(plain(value) ?? null);
  return crypto.createHash("sha256").update(text).digest("hex").slice(0, 8);
}

/** Outputs of a thing: its inputs, and values that the cloud adds. In a preview, changing values are unknown. */
export function outputsOf(inputs: Properties, old: Properties | undefined, preview: boolean) {
  const isSameValue =
    old !== undefined &&
    JSON.stringify(plain(old["value"])) === JSON.stringify(plain(inputs["value"]));
  const generation = old === undefined ? 1 : Number(old["generation"]) + 1;
  const computed = isSameValue
    ? old["computed"]
    : preview
      ? unknownMark
      : `computed-${digest(inputs["value"])}`;
  const outputs: Properties = {
    ...inputs,
    computed,
    generation: preview ? unknownMark : generation,
  };
  const token = plain(inputs["tokenText"]);
  if (token !== undefined) outputs["token"] = secret(preview ? unknownMark : token);
  return outputs;
}
