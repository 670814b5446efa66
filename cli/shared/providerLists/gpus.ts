/** Reads the GPUs in the providers' lists, and decides what is written for them. Pure. */

import { type ProviderName, PROVIDERS } from "../../../hosts/providers";
import { type Instance } from "../../../hosts/providers/instance";

/** Matches a model's name that is safe in the file and on the terminal. */
const MODEL = /^[a-z][\w ().-]{1,60}$/i;
const NO_MODEL = /^(none|null|unknown|unspecified|cpu)$/i;

/** Returns a value for `gpu`, such as `2x RTX 4090`, or undefined if the list names none. */
export function listedGpu(provider: ProviderName, item: unknown): string | undefined {
  const [model, count] = PROVIDERS[provider].readGpu?.(item) ?? ["", ""];
  if (!MODEL.test(model) || NO_MODEL.test(model) || !/^([1-9]\d?)?$/.test(count)) return undefined;
  return Number(count) > 1 ? `${count}x ${model}` : model;
}

/** Returns the key `gpu` for a running machine. One that does not run may come back with other GPUs. */
export function gpuValues({ gpu, state }: Instance): Readonly<Record<string, string>> {
  return gpu !== undefined && state === "up" ? { gpu } : {};
}
