/** A complete feature, as docs/architecture.md describes it: a file on every host, and an output with its path. */

import { type Feature } from "../../../../components/fleet/resources/feature";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { sha256 } from "../../../../components/host/digest";
import { EMPTY_PART } from "../../../../components/host/hostPart";
import { type HostPart } from "../../../../components/host/spec";

const PATH = "/etc/ringrift/motd";

function textFor(host: DeployHostPlan, hosts: number): string {
  return `${host.name}, one of ${hosts} hosts\n`;
}

export const motdFeature: Feature = ({ plan }) =>
  Promise.resolve({
    part(host): HostPart {
      const text = textFor(host, plan.hosts.size);
      return {
        ...EMPTY_PART,
        files: [{ path: PATH, text, digest: sha256(text), mode: "0644", owner: "root" }],
      };
    },
    outputs: () => Promise.resolve({ motd: PATH }),
  });
