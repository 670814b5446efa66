/** A complete feature, as CONTRIBUTING.md describes it: a setting, a file on every host, and an output with its path. */

import { type Feature } from "../../../../components/fleet/run/hooks";
import { sha256 } from "../../../../components/host/digest";
import { EMPTY_PART } from "../../../../components/host/hostPart";
import { type HostPart } from "../../../../components/host/spec";

const PATH = "/etc/ringrift/motd";

export const motdFeature: Feature = ({ config }) => {
  // The compiler knows the settings of listed features; this one is listed only in its test.
  const { motd } = config as { motd?: string | null };
  if (!motd) return Promise.resolve({});
  return Promise.resolve({
    part(host): HostPart {
      const text = `${host.name}: ${motd}\n`;
      return {
        ...EMPTY_PART,
        files: [{ path: PATH, text, digest: sha256(text), mode: "0644", owner: "root" }],
      };
    },
    // A listed feature declares its output in components/fleet/state/outputs.ts, and needs no cast.
    outputs: () => Promise.resolve({ motd: PATH } as object),
  });
};
