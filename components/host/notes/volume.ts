import { type Facts } from "../facts";

/** `prepare` reports the same text when it first keeps the keys: payload/agent/system/host_keys.py. */
export function volumeWarnings({ hostKeys }: Pick<Facts, "hostKeys">): string[] {
  if (!hostKeys?.exposed) return [];
  return [
    `its volume ignores file modes, so others who share the volume can read the SSH host keys and tailnet state in ${hostKeys.folder}: share it only with machines that you trust`,
  ];
}
