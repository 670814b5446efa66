import { readSettings } from "../../../../components/fleet/settings/fleetSettings";
import {
  carriesTransfers,
  transfersNotice,
} from "../../../../components/fleet/settings/transfersMode";

const NO_PATHS = { paths: '{"enabled":false}' };
const LOST = "models will not reach the leader, nor training data the workers";
const FORWARDERS = "turn on the path forwarders with p2p:paths.enabled";

it.each<[Record<string, string>, boolean, string | undefined]>([
  [{}, true, undefined],
  [{ inventoryCopy: "whole" }, false, undefined],
  [NO_PATHS, false, FORWARDERS],
  [{ transfers: "off" }, false, "set p2p:transfers to on"],
  [
    { ...NO_PATHS, inventoryCopy: "none" },
    false,
    `${FORWARDERS}, and set p2p:inventoryCopy to without-ssh`,
  ],
])("with the settings %j, the stack carries transfers: %s", (given, carries, steps) => {
  const { settings } = readSettings({ names: Object.keys(given), get: (name) => given[name] });
  expect(carriesTransfers(settings)).toBe(carries);
  expect(transfersNotice(settings)).toBe(steps && `${LOST}: ${steps} (docs/operate/transfers.md)`);
});
