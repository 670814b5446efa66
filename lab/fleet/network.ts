/** The lab's private network; the same in every lab, each in its own network namespace. */
export const LAB_NET = "10.77.0.0/16";
/** Address of the lab's services, of the command line and of the engine. */
export const LAB_ADDRESS = "10.77.0.1";
/** Port of the package index, on LAB_ADDRESS. */
export const INDEX_PORT = 8080;
/** PEP 503 index for pip. */
export const PIP_INDEX = `http://${LAB_ADDRESS}:${INDEX_PORT}/simple/`;
/** Flat repository for apt. */
export const APT_REPOSITORY = `http://${LAB_ADDRESS}:${INDEX_PORT}/debs/`;

/** Pinned binaries for download: a folder for each vendor, with the vendor's own paths. */
export const MIRROR = `http://${LAB_ADDRESS}:${INDEX_PORT}/mirror`;

/** Whether a lab host may have this address. */
export function isInLabNet(address: string): boolean {
  const match = /^10\.77\.(\d{1,3})\.(\d{1,3})$/.exec(address);
  if (!match) return false;
  const [third, fourth] = [Number(match[1]), Number(match[2])];
  return third <= 255 && fourth >= 1 && fourth <= 254 && address !== LAB_ADDRESS;
}

/** Every machine behind NAT has this private address, and this gateway. */
export const NAT_HOST = "192.168.77.2";
export const NAT_GATEWAY = "192.168.77.1";

/** Returns the name of the bridge between a router and its machine, which has this `ssh_host`. */
export const lanOf = (address: string): string => `lan${address.split(".").slice(2).join("-")}`;

/** Returns the address from which a machine behind NAT dials out, and the one that a fault gives it instead. */
export function outgoingAddresses(address: string): [string, string] {
  const [, , third = 0, fourth] = address.split(".").map(Number);
  return [`10.77.${third ^ 128}.${fourth}`, `10.77.${third ^ 192}.${fourth}`];
}
