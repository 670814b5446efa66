/** Reads the options of `fleet lab up`, and decides whether a running lab fits them. */

import { findAiService } from "../../lab/fleet/checkout";
import { type LabRecord } from "../../lab/fleet/labDirectory";
import { LabError } from "../../lab/fleet/labError";
import { readInput } from "../../lab/fleet/makeLab";
import { type LabOptions } from "../../lab/fleet/options";
import { readPython } from "../../lab/fleet/python";
import { parseRequirements, withDaemonPackages } from "../../lab/fleet/requirements";
import { parseServices } from "../../lab/fleet/services";
import { positive } from "./action";

export interface UpOptions {
  readonly id?: string;
  readonly inventory?: string;
  readonly machines?: string;
  readonly checkout?: string;
  readonly python?: string;
  readonly requirements?: string;
  readonly paths?: boolean;
  readonly disk?: string;
  readonly with?: string;
  readonly engine?: string;
  readonly inUse?: boolean;
  readonly converge: boolean;
  readonly json?: boolean;
}

/**
 * Returns the settings of a new lab. Only the lab's own fleet has a relay by default.
 * @throws LabError "input"
 */
export function labOptions(options: UpOptions): LabOptions {
  const { id, inventory, machines, checkout, requirements: file } = options;
  const listed = file === undefined ? [] : parseRequirements(readInput(file), file);
  const relay = options.paths ?? (inventory === undefined && !options.inUse);
  if (options.inUse && checkout !== undefined && options.python === undefined)
    throw new LabError(
      "input",
      "--in-use with --checkout needs --python, for the packages of the old daemons",
    );
  return {
    id,
    inventory,
    machines,
    checkout: checkout === undefined ? undefined : findAiService(checkout),
    python: options.python === undefined ? undefined : readPython(options.python),
    // The lab's wheels are for Debian's Python, so another environment has only what it brings.
    requirements: checkout === undefined || options.python ? listed : withDaemonPackages(listed),
    paths: options.paths ?? !options.inUse,
    relay,
    inUse: options.inUse,
    round: relay && !options.inUse && options.converge && checkout === undefined,
    diskSize: options.disk === undefined ? undefined : positive("--disk", options.disk),
    with: options.with === undefined ? undefined : parseServices(options.with),
  };
}

/**
 * Says how a running lab differs from the options that were given. Omitted ones fit any lab.
 * @returns the end of the sentence "the lab is up …", or null if it fits
 * @throws LabError "input"
 */
export function mismatch(
  options: UpOptions,
  running: Pick<LabRecord, "checkout" | "paths" | "python" | "relay" | "requirements" | "with">,
): string | null {
  const wanted = labOptions(options);
  if (options.inUse) return "already, and --in-use needs empty hosts";
  const service = wanted.with?.find((one) => !running.with.includes(one));
  if (service !== undefined) return `without ${service}`;
  if (wanted.checkout !== undefined && wanted.checkout !== running.checkout)
    return running.checkout ? `with the checkout ${running.checkout}` : "with the stand-in daemon";
  if (wanted.python !== undefined && wanted.python.folder !== running.python?.folder)
    return running.python ? `with the Python ${running.python.folder}` : "without --python";
  const missing = wanted.requirements?.find((one) => !running.requirements?.includes(one));
  if (options.requirements !== undefined && missing !== undefined) return `without ${missing}`;
  if (options.paths === true && !(running.relay ?? running.paths)) return "without --paths";
  if (options.paths === false && running.paths) return "with paths";
  return null;
}
