/** `p2p:limits` says how much of a machine the daemon and its jobs may use together. */

import * as z from "zod";
import { mapping, optional } from "../kinds";

const MEMORY = "a size of at least 32M, such as 48G, or a share of the host's memory, such as 90%";
const PROCESSES = "an integer from 16 to 4194304";
const UNITS = "KMGT";
const LEAST_BYTES = 32 * 2 ** 20;

/** Returns a limit in systemd's notation, or undefined if the value is none. All units are powers of 1024. */
function memoryMax(value: unknown): string | undefined {
  const given = typeof value === "string" || typeof value === "number" ? String(value).trim() : "";
  const percent = Number(/^(\d{1,3}) ?%$/.exec(given)?.[1]);
  if (percent >= 1 && percent <= 100) return `${percent}%`;
  const [, amount, letter = ""] = /^(\d+(?:\.\d+)?) ?(?:([KMGT])i?)?B?$/i.exec(given) ?? [];
  const unit = letter.toUpperCase();
  const bytes = Math.floor(Number(amount) * 1024 ** (unit === "" ? 0 : UNITS.indexOf(unit) + 1));
  if (!Number.isSafeInteger(bytes) || bytes < LEAST_BYTES) return undefined;
  return Number.isInteger(Number(amount)) ? `${Number(amount)}${unit}` : String(bytes);
}

export const memory = z.preprocess((value) => memoryMax(value) ?? false, z.string(MEMORY));

const processes = z.preprocess(
  (value) => (typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value),
  z.int(PROCESSES).min(16, PROCESSES).max(4_194_304, PROCESSES),
);

export const limitsSettings = {
  limits: mapping({
    memory: optional(memory).meta({
      description: "Memory of the daemon and its jobs together: `48G`, or `90%` of the host's.",
      unset: "no limit",
    }),
    processes: optional(processes).meta({
      description: "Processes and threads of the daemon and its jobs together.",
      unset: "systemd's default",
    }),
  })
    .prefault({})
    .meta({
      description:
        "Limits for the daemon with its jobs, on hosts with systemd. A change restarts these daemons ([docs/operate/jobs.md](docs/operate/jobs.md#memory-and-process-limits)).",
    }),
};
