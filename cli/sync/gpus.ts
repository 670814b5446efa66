/** Reads the GPUs in the providers' lists, and decides what is written for them. Pure. */

import { type ProviderName } from "../../hosts/providers";
import { at, type Instance, textAt } from "./instance";

/** Returns the GPU's model, and how many the machine has. Either is empty if the list does not say. */
type Reader = (item: unknown) => readonly [model: string, count: string];

/** Version 2 of the API, version 1 and the Python package each have their own keys. */
const readRunpod: Reader = (item) => [
  textAt(item, "gpu", "displayName") ||
    textAt(item, "gpu", "id") ||
    textAt(item, "machine", "gpuDisplayName") ||
    textAt(item, "machine", "gpuTypeId"),
  textAt(item, "gpu", "count") || textAt(item, "gpuCount"),
];

/** The description is such as `8x A100 (40 GB SXM4)`; older lists have nothing else. */
const readLambda: Reader = (item) => {
  const type = at(item, "instance_type");
  const [, count = "", model = ""] = /^(\d+)x (.+)/.exec(textAt(type, "description")) ?? [];
  return [textAt(type, "gpu_description") || model, textAt(type, "specs", "gpus") || count];
};

/** Plans are such as `vcg-a100-12c-120g-80vram`, which has no count, and `vbm-112c-2048gb-8-h100-gpu`. */
const readVultr: Reader = (item) => {
  const plan = textAt(item, "plan").toUpperCase();
  const [, count = "", metal] = /^VBM-.*?(?:-(\d+))?-([A-Z]\w+)-GPU$/.exec(plan) ?? [];
  return [metal ?? /^VCG-(\w+)-/.exec(plan)?.[1] ?? "", count];
};

/** The platform is such as `gpu-h100-sxm`, and the preset such as `8gpu-128vcpu-1600gb`. */
const readNebius: Reader = (item) => {
  const resources = at(item, "spec", "resources");
  const model = /^gpu-(\w+)/.exec(textAt(resources, "platform"))?.[1] ?? "";
  return [model.toUpperCase(), /^(\d+)gpu-/.exec(textAt(resources, "preset"))?.[1] ?? ""];
};

/** The lists of AWS and Hetzner name no GPU. */
const READERS: Readonly<Partial<Record<ProviderName, Reader>>> = {
  vast: (item) => [textAt(item, "gpu_name"), textAt(item, "num_gpus")],
  runpod: readRunpod,
  lambda: readLambda,
  vultr: readVultr,
  nebius: readNebius,
};

/** Matches a model's name that is safe in the file and on the terminal. */
const MODEL = /^[a-z][\w ().-]{1,60}$/i;
const NO_MODEL = /^(none|null|unknown|unspecified|cpu)$/i;

/** Returns a value for `gpu`, such as `2x RTX 4090`, or undefined if the list names none. */
export function listedGpu(provider: ProviderName, item: unknown): string | undefined {
  const [model, count] = READERS[provider]?.(item) ?? ["", ""];
  if (!MODEL.test(model) || NO_MODEL.test(model) || !/^([1-9]\d?)?$/.test(count)) return undefined;
  return Number(count) > 1 ? `${count}x ${model}` : model;
}

/** Returns the key `gpu` for a running machine. One that does not run may come back with other GPUs. */
export function gpuValues({ gpu, state }: Instance): Readonly<Record<string, string>> {
  return gpu !== undefined && state === "up" ? { gpu } : {};
}
