import { type Facts } from "../facts";
import { type Note } from "./note";

/** Warns of a volume that ignores file modes. `prepare` has the same text, in payload/agent/machine/host_keys.py. */
export function volumeWarnings({ hostKeys }: Pick<Facts, "hostKeys">): Note[] {
  if (!hostKeys?.exposed) return [];
  return [
    {
      short: "whoever shares its volume can read its keys",
      text: `its volume ignores file modes, so others who share the volume can read the SSH host keys and tailnet state in ${hostKeys.folder}: share it only with machines that you trust`,
    },
  ];
}
