/** The bundle that voters send to machines that join by themselves. It contains no secrets; the voter adds them. */

import { packAgent } from "../../host/agent";
import { installCommands } from "../../host/remoteText";
import { readSource } from "../../host/sources";
import { type ActivatePresent, type PreparePresent, type SecretsSpec } from "../../host/spec";
import { IDENTITY_FILE } from "../identity/part";
import { COPIED_FOR_GUESTS } from "./placeholderPart";

/** Possible supervisors of a container, which uses the first one that it has. */
export const INITS = ["none", "supervisord", "systemd"] as const;
export type ContainerInit = (typeof INITS)[number];

export interface BundleOptions {
  readonly generation: number;
  /** The placeholder host of the plan; the container replaces its name and address. */
  readonly placeholder: { readonly name: string; readonly loopback: string; readonly port: number };
  readonly specs: Readonly<
    Record<ContainerInit, { readonly prepare: PreparePresent; readonly activate: ActivatePresent }>
  >;
  readonly secrets: SecretsSpec;
  /** Staged texts by digest. */
  readonly contents: Readonly<Record<string, string>>;
  /** Digest of the list of nodes. */
  readonly nodes: string;
}

/** Returns where a guest's secret comes from: the voter issues it or copies its own, or the guest makes one. */
function sourceOf(path: string): "certificate" | "voter" | "own" {
  if (path === IDENTITY_FILE) return "certificate";
  return COPIED_FOR_GUESTS.includes(path) ? "voter" : "own";
}

/** @returns JSON; the same options give the same bytes */
export function renderBundle(options: BundleOptions): string {
  const { placeholder, secrets, ...rest } = options;
  const { name, loopback, port } = placeholder;
  const files = secrets.files.map(({ path, digest, owner }) => ({
    path,
    digest,
    owner,
    source: sourceOf(path),
  }));
  return `${JSON.stringify({
    ...rest,
    placeholder: { name, loopback },
    port,
    secrets: { node: secrets.node, files },
    commands: installCommands(),
    agent: packAgent(),
    program: readSource("payload/start/become.py"),
  })}\n`;
}
