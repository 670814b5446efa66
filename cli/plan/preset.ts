/** Shows in `fleet plan` the result of `p2p:ringrift`, with the origin of each value. */

import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { type PresetValue } from "../../components/fleet/settings/preset";
import { carriesTransfers, stepsToTransfers } from "../../components/fleet/settings/transfersMode";
import { escapeControls } from "../../hosts/finding";
import { maskLogins } from "../../hosts/logins";
import { renderList } from "../shared/terminal/table";

/** Returns the key `ringrift` of the plan's JSON. Without the setting it is left out, so that the format stays. */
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
  const headings = [...new Set(presetOrigins.map(headingOf))];
  const lines = headings.flatMap((heading) => [
    escapeControls(`p2p:${heading}`),
    ...(["ringrift", "own"] as const).flatMap((from) => {
      const values = presetOrigins.filter(
        (value) => value.from === from && headingOf(value) === heading,
      );
      return values.length === 0
        ? []
        : renderList(`  ${from}`.padEnd(13), values.map(asKeyValue), width);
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

/** Returns how many keys of a value's path form its heading: two for `copies.games.into`, one for `env.NAME`. */
const headingLength = ({ path }: PresetValue): number => (path.length > 2 ? 2 : 1);
const headingOf = (one: PresetValue): string => one.path.slice(0, headingLength(one)).join(".");

function asKeyValue(value: PresetValue): string {
  const text = [masked(value.value)].flat().map(String).join(",");
  const shown = /^\S+$/.test(text) ? text : JSON.stringify(text);
  return escapeControls(`${value.path.slice(headingLength(value)).join(".")}=${shown}`);
}

function masked(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(masked);
  return typeof value === "string" ? maskLogins(value) : value;
}
