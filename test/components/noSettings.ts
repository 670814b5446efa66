import { type ConfigSource } from "../../components/fleet/run/fleetConfig";

/** Every setting has its default, whatever the stack's configuration is. */
export const NO_SETTINGS: ConfigSource = {
  names: [],
  get: () => undefined,
  isEncrypted: () => false,
  directory: process.cwd(),
};
