/** Writes a pin into the text of a stack's settings file. Pure. */

import { MACHINE_TYPES, type ProgramName, PROGRAMS } from "../../components/host/pinnedPrograms";
import { ownSetting } from "../../components/shared/pulumiFiles/ownSetting";
import { type Pin } from "../shared/programPins/pins";
import { PinError } from "../shared/programPins/site";
import { type SettingEdit, writeSetting } from "../shared/stack/editSetting";

/**
 * Returns the text with the program's pin.
 * @throws PinError if anything else in the file would change its meaning
 */
export function writePin(text: string, name: ProgramName, { version, sha256 }: Pin): string {
  const [feature, ...below] = PROGRAMS[name].setting;
  const { key, value } = ownSetting(text, feature);
  const edited = writeSetting(text, feature, [
    ...(name === "nats" ? relayChanges(value) : []),
    [[...below, "version"], version],
    ...MACHINE_TYPES.flatMap((machine): SettingEdit[] => {
      const sum = sha256[machine];
      return sum === undefined ? [] : [[[...below, "sha256", machine], sum]];
    }),
  ]);
  if (edited !== undefined) return edited;
  const sums = Object.entries(sha256).map(([machine, sum]) => `, sha256.${machine} ${sum}`);
  throw new PinError(
    `${key} cannot be edited safely (an anchor or alias?); set by hand: version ${version}${sums.join("")}`,
  );
}

/** `p2p:relay` may be `open`, `on` or `off`, which the mapping in its place has to say too. */
function relayChanges(value: unknown): SettingEdit[] {
  if (value === undefined || value === null) return [[["kind"], "nats"]];
  if (value === "open") return [[["open"], true]];
  return ["off", "false", false].includes(value as string) ? [[["enabled"], false]] : [];
}
