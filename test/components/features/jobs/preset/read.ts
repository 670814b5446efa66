import {
  readSettings,
  type SettingsSource,
} from "../../../../../components/fleet/settings/fleetSettings";

/** Passes the values as Pulumi does: mappings as JSON, and everything else as text. */
export function sourceOf(values: Readonly<Record<string, unknown>>): SettingsSource {
  return {
    names: Object.keys(values),
    get(name) {
      const value = values[name];
      return typeof value === "string" || value === undefined ? value : JSON.stringify(value);
    },
  };
}

export const read = (values: Readonly<Record<string, unknown>>) => readSettings(sourceOf(values));

/** @throws Error if there is a mistake */
export function settingsOf(values: Readonly<Record<string, unknown>>) {
  const { settings, mistakes, missing } = read(values);
  if (mistakes.length + missing.length > 0) throw new Error([...mistakes, ...missing].join("\n"));
  return settings;
}
