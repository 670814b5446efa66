/** Shows in `fleet plan` the result of `p2p:ringrift`, with the origin of each value. */

import { type FleetSettings } from "../components/fleet/settings/fleetSettings";
import { type PresetValue } from "../components/fleet/settings/preset";
import { carriesTransfers, stepsToTransfers } from "../components/fleet/settings/transfersMode";
import { escapeControls } from "../hosts/finding";
import { maskLogins } from "../hosts/logins";
import { renderList } from "./table";

/** Returns the key `ringrift`, or none without the setting, so that the plan of such a stack keeps its format. */
export function presetJson({ ringrift, presetOrigins = [] }: FleetSettings): object {
  if (ringrift === null) return {};
  const values = presetOrigins.map(({ path, value, from }) => {
    return { key: `p2p:${path.join(".")}`, value: masked(value), from };
  });
  return { ringrift: { ...ringrift, values } };
}

export function renderPreset(settings: FleetSettings, width: number): string {
  const { ringrift, presetOrigins = [] } = settings;
  if (ringrift === null) return "";
  const entries = [...new Set(presetOrigins.map(entryOf))];
  const lines = entries.flatMap((entry) => [
    escapeControls(`p2p:${entry}`),
    ...(["ringrift", "own"] as const).flatMap((from) => {
      const values = presetOrigins.filter(
        (value) => value.from === from && entryOf(value) === entry,
      );
      return values.length === 0
        ? []
        : renderList(`  ${from}`.padEnd(13), values.map(wordOf), width);
    }),
  ]);
  return [
    "",
    `p2p:ringrift (loop: ${ringrift.loop}, evaluations: ${ringrift.evaluations}) and your own entries give:`,
    ...lines,
    ...(carriesTransfers(settings) || Object.keys(settings.copies).length === 0
      ? []
      : [`The rules copy nothing until you ${stepsToTransfers(settings)}.`]),
    "",
  ].join("\n");
}

/** A service and a rule each get a heading. Variables and removed entries are listed under their setting. */
const depthOf = ({ path }: PresetValue): number => (path.length > 2 ? 2 : 1);
const entryOf = (value: PresetValue): string => value.path.slice(0, depthOf(value)).join(".");

function wordOf(value: PresetValue): string {
  const text = [masked(value.value)].flat().map(String).join(",");
  const shown = /^\S+$/.test(text) ? text : JSON.stringify(text);
  return escapeControls(`${value.path.slice(depthOf(value)).join(".")}=${shown}`);
}

function masked(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(masked);
  return typeof value === "string" ? maskLogins(value) : value;
}
