import { readSettings } from "../../../../../components/fleet/settings/fleetSettings";

function read(raw: object, more: Record<string, string> = {}) {
  const values: Record<string, string> = { selfProvisioning: JSON.stringify(raw), ...more };
  return readSettings({ names: Object.keys(values), get: (name) => values[name] });
}
const NONE = {
  generation: 1,
  vast: null,
  runpod: null,
  vultr: null,
  hetzner: null,
  lambda: null,
  aws: null,
  joinsPerHour: 60,
  keysExpire: true,
};
const PATHS = { identitySecret: "x", paths: '{"enabled": true}' };

it("reads the providers whose machines may join, and their values", () => {
  expect(read({}, PATHS).settings.selfProvisioning).toBeNull();
  const vast = { ringrift_path: "/w" };
  const { settings, mistakes, missing } = read({ vast }, PATHS);
  expect([mistakes, missing]).toEqual([[], []]);
  expect(settings.selfProvisioning).toEqual({ ...NONE, vast });
  expect(read({ runpod: {} }, PATHS).settings.selfProvisioning?.runpod).toEqual({});
  expect(read({ enabled: false, vast }, PATHS).settings.selfProvisioning).toBeNull();
});

it("reports invalid and missing settings", () => {
  expect(read({ vast: {} }, { paths: '{"enabled": false}' }).missing).toEqual([
    "p2p:selfProvisioning: needs p2p:paths; set p2p:paths.enabled to true",
  ]);
  expect(read({ vast: "yes", generation: 0, home: {} }, PATHS).mistakes).toEqual([
    'p2p:selfProvisioning.vast: expected a mapping of inventory keys, or {}, got "yes"',
    "p2p:selfProvisioning.generation: expected an integer from 1 to 999999, got 0",
    'p2p:selfProvisioning: expected only enabled, vast, runpod, vultr, hetzner, lambda, aws, generation, joinsPerHour, keysExpire, got "home"',
  ]);
});
