/** Checks the project's own files: Pulumi.yaml, the stack's settings with their pins and secrets, and the inventory. */

import { readFileSync } from "node:fs";
import { basename, isAbsolute, join } from "node:path";
import { commandLine } from "../../components/fleet/next/commandLine";
import { fileMistakesOf } from "../../components/fleet/settings/fileMistakes";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { NO_IDENTITY_SECRET } from "../../components/fleet/settings/identitySecret";
import { planOptionsOf } from "../../components/fleet/settings/planOptions";
import { SECRETS, secretsInClear } from "../../components/fleet/settings/secrets";
import { MACHINE_TYPES, programPinnedBy } from "../../components/host/pinnedPrograms";
import { loginsInClear } from "../../components/host/urlCredentials";
import {
  findProjectFile,
  isRecord,
  parseYaml,
} from "../../components/shared/pulumiFiles/projectFile";
import { type CheckedInventory } from "../../hosts/checkedInventory";
import { type Finding } from "../../hosts/finding";
import { loadInventory } from "../../hosts/inventory";
import { type FleetPlan } from "../../hosts/plan/types";
import { readInventory } from "../shared/inventory/inventoryFile";
import {
  currentPin,
  isComplete,
  isInUse,
  programsInUse,
  type SettingTexts,
} from "../shared/programPins/pins";
import { readStackFiles } from "../shared/stack/files";
import { needsOf } from "../shared/stack/secretNeeds";
import { type ProjectIdentity } from "../shared/stack/selection";
import { readOf } from "../shared/stack/settings";
import { type Check, failed, ok, reasonOf, warning } from "./check";

export function checkProject(): { check: Check; project?: ProjectIdentity } {
  const file = findProjectFile(process.cwd());
  if (file === undefined) {
    const fix = "change to the project's folder, or create one: npx fleet init";
    return { check: failed("project", "there is no Pulumi.yaml here or above", fix) };
  }
  try {
    const { name, backend } = parseYaml(file, readFileSync(file, "utf8"));
    if (typeof name !== "string") throw new Error(`${file} has no name`);
    const url =
      isRecord(backend) && typeof backend["url"] === "string" ? backend["url"] : undefined;
    return { check: ok("project", file), project: { file, name, backend: url } };
  } catch (error) {
    return { check: failed("project", reasonOf(error), "correct the file") };
  }
}

export interface SettingsChecks {
  readonly checks: readonly Check[];
  /** A setting with a mistake has its default. */
  readonly settings?: FleetSettings;
  /** The names of the settings and secrets that the stack has. */
  readonly names?: readonly string[];
  readonly inventory?: string;
  /** An ESC environment cannot be opened, and may name another inventory. */
  readonly isUnknown?: boolean;
  /** Features with an API that are on, but have a mistake. */
  readonly unusable?: readonly string[];
}

export function checkSettings(stack: string): SettingsChecks {
  try {
    const { file, folder, values, encrypted, imported, ...own } = readStackFiles(stack);
    const names = [...values.keys()];
    const read = readOf(stack, { names, get: (name) => values.get(name) });
    const { settings, mistakes, missing, unopened = own.unopened } = read;
    if (unopened) {
      const { message, hint = "" } = unopened.error;
      return { checks: [failed("settings", message, hint)], isUnknown: true };
    }
    const place = imported.length > 0 ? `${file} or its ESC environment` : file;
    const others = mistakes.filter((text) => !programPinnedBy(text.split(": ")[0] ?? ""));
    const isEncrypted = (name: string): boolean => encrypted.includes(name);
    const inClear = [
      ...secretsInClear(names, isEncrypted),
      ...loginsInClear(settings.logins, isEncrypted),
    ];
    const fromEsc = SECRETS.filter((name) => imported.includes(name)).length;
    const present = [
      ...SECRETS.filter((name) => names.includes(name) && !imported.includes(name)),
      ...(fromEsc > 0 ? [`${fromEsc} from ESC`] : []),
    ];
    const checks = [
      ...orElse(
        [
          ...others.map((text) => failed("settings", text, `correct it in ${place}`)),
          ...fileMistakesOf(folder, basename(stack)).map(straySetting),
        ],
        ok("settings", imported.length > 0 ? `${file} and its ESC environment` : file),
      ),
      ...checkPins(values, mistakes, stack),
      ...orElse(
        [
          ...(settings.lacksIdentitySecret && settings.state === "present"
            ? [
                failed(
                  "secrets",
                  NO_IDENTITY_SECRET,
                  commandLine({ stack: settings.shard?.voters ?? stack }, "secrets"),
                ),
              ]
            : []),
          ...missing.map((text) => missingSecret(text, values, stack)),
          ...inClear.map(secretInClear),
        ],
        ok("secrets", present.join(", ") || "none is needed"),
      ),
    ];
    const { inventory } = settings;
    const unusable = [
      ...(isInUse(values, "tailscale") && !settings.tailnet ? ["tailscale"] : []),
      ...(isInUse(values, "cloudflared") && !settings.cloudflare ? ["cloudflare"] : []),
    ];
    return {
      checks,
      settings,
      names,
      unusable,
      inventory: isAbsolute(inventory) ? inventory : join(folder, inventory),
    };
  } catch (error) {
    return { checks: [failed("settings", reasonOf(error), "create or correct the file")] };
  }
}

const orElse = (checks: Check[], fine: Check): Check[] => (checks.length > 0 ? checks : [fine]);

function straySetting({ file, path, message, hint }: Finding): Check {
  return failed("settings", `${file}: ${path} ${message}`, hint ?? "correct the file");
}

function missingSecret(text: string, values: SettingTexts, stack: string): Check {
  const named = SECRETS.filter((secret) => text.includes(`p2p:${secret}`));
  const { create } = needsOf(values);
  const isRandom = named.some((name) => create.includes(name));
  const set = `pulumi config set --secret p2p:${named[0] ?? "identitySecret"}`;
  return failed(
    "secrets",
    text,
    isRandom ? commandLine({ stack }, "secrets") : `${set} --stack ${stack}`,
  );
}

function secretInClear(text: string): Check {
  const [message = "", fix = ""] = text.split("; ");
  return warning("secrets", message, fix);
}

function checkPins(values: SettingTexts, mistakes: readonly string[], stack: string): Check[] {
  const checks = programsInUse(values).map((name) => {
    const pin = currentPin(values, name);
    const fix = commandLine({ stack }, "pin", name);
    if (pin === null || !isComplete(pin)) return failed("pins", `${name} is not pinned`, fix);
    const mistake = mistakes.find((text) => programPinnedBy(text.split(": ")[0] ?? "") === name);
    if (mistake !== undefined) return failed("pins", mistake.replace(/; to set it.*/, ""), fix);
    if (name === "cloudflared" && isOverAYearOld(pin.version))
      return warning(
        "pins",
        `cloudflared ${pin.version} is out of support, which lasts for a year`,
        fix,
      );
    const machines = MACHINE_TYPES.filter((machine) => machine in pin.sha256);
    return ok("pins", `${name} ${pin.version} for ${machines.join(" and ")}`);
  });
  return orElse(checks, ok("pins", "none is needed"));
}

export interface InventoryChecks {
  readonly check: Check;
  readonly fleet?: CheckedInventory;
  readonly plan?: FleetPlan;
}

export function checkInventory(file: string, settings: FleetSettings | undefined): InventoryChecks {
  let text: string;
  try {
    text = readInventory(file);
  } catch (error) {
    return { check: failed("inventory", reasonOf(error), "create it, or correct p2p:inventory") };
  }
  const { fleet, plan, findings } = loadInventory(text, file, settings && planOptionsOf(settings));
  const errors = findings.filter(({ severity }) => severity === "error").length;
  const check =
    errors > 0
      ? failed(
          "inventory",
          `${file} has ${errors} error${errors > 1 ? "s" : ""}`,
          "npx fleet check",
        )
      : ok("inventory", file);
  return { check, fleet, plan };
}

/** A version of cloudflared begins with the year and the month of its release. The age counts from that month's end. */
function isOverAYearOld(version: string): boolean {
  const [year = NaN, month = NaN] = version.split(".").map(Number);
  return Date.now() >= Date.UTC(year + 1, month);
}
