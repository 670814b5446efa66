/** Reads one group of settings, as the program does. */

import { monitoring } from "../../../../components/fleet/settings/features/monitoring";
import {
  activePaths,
  paths,
  type PathsSettings,
} from "../../../../components/fleet/settings/features/paths";
import { relay } from "../../../../components/fleet/settings/features/relay";
import { tailnet } from "../../../../components/fleet/settings/features/tailnet";
import { cloudflare } from "../../../../components/fleet/settings/features/tunnels";
import { firewall } from "../../../../components/fleet/settings/firewall";
import { type Fail, readSetting } from "../../../../components/fleet/settings/readSetting";

export const readCloudflare = (raw: unknown, fail: Fail) =>
  readSetting(cloudflare, "cloudflare", raw, fail) ?? null;

export const readFirewall = (raw: unknown, fail: Fail) =>
  readSetting(firewall, "firewall", raw, fail) ?? null;

export const readRelay = (raw: unknown, fail: Fail) =>
  readSetting(relay, "relay", raw, fail) ?? null;

export const readTailnet = (raw: unknown, fail: Fail) =>
  readSetting(tailnet, "tailnet", raw, fail) ?? null;

export const readMonitoring = (raw: unknown, fail: Fail) =>
  readSetting(monitoring, "monitoring", raw, fail) ?? null;

export function readPaths(raw: unknown, fail: Fail): PathsSettings | null {
  const found = readSetting(paths, "paths", raw, fail);
  return found === undefined ? null : activePaths(found, fail);
}
