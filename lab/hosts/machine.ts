import { parseDocument } from "yaml";
import * as z from "zod";
import { type Host } from "../../hosts/checkedInventory";
import { formatFinding } from "../../hosts/finding";
import { loadInventory } from "../../hosts/inventory";
import { aiServicePathOf } from "../../hosts/plan/paths";
import { LabError } from "../fleet/labError";
import { isInLabNet, LAB_ADDRESS, lanOf, outgoingAddresses } from "../fleet/network";

/** Kind of a lab host; `dead` is an address without a machine. */
export type MachineKind = "systemd" | "supervisord" | "bare" | "mac" | "dead";

/** A lab host: connection settings from the inventory, and facts about the machine. */
export interface Machine {
  readonly name: string;
  readonly kind: MachineKind;
  /** IPv4 address, the entry's ssh_host. */
  readonly address: string;
  /** Login user; users other than root have passwordless sudo. */
  readonly user: string;
  /** Absolute path of the checkout on the host; null without one. */
  readonly checkout: string | null;
  /** The daemon's port. @default 8770 */
  readonly port: number;
  /** Whether a TUN device can be opened. @default false */
  readonly tun: boolean;
  /** Whether a container may change its network, as with `--cap-add=NET_ADMIN`. @default false */
  readonly netAdmin: boolean;
  /** Whether the checkout has a virtual environment (without pip). @default false */
  readonly venv: boolean;
  /** Whether the daemon's Python packages are preinstalled. @default false */
  readonly modules: boolean;
  /**
   * Whether /workspace is a volume, which survives a new disk. Hosts with the same name here share it.
   * @default false
   */
  readonly volume?: boolean | string;
  /** Whether it is behind a router that has `address`, and forwards only port 22. @default false */
  readonly nat?: boolean;
  /** Whether a lab in use makes it somebody's laptop: a second coordinator, which runs skip. @default false */
  readonly laptop?: boolean;
  /** In a lab in use, sudo on this Mac asks for this password. @default none */
  readonly password?: string;
  /** Whether a lab in use gives this Mac an archive on an external volume. @default false */
  readonly archive?: boolean;
  /** Whether a lab in use gives this Mac a watchdog for the team's loop, and a sentinel for that. @default false */
  readonly watchdog?: boolean;
  /** Number of GPUs that its stand-in for nvidia-smi lists, from the entry's `gpu`. @default 0 */
  readonly gpus?: number;
}

const rawMachine = z
  .strictObject({
    kind: z.enum(["systemd", "supervisord", "bare", "mac", "dead"]),
    tun: z.boolean().default(false),
    netAdmin: z.boolean().default(false),
    venv: z.boolean().default(false),
    modules: z.boolean().default(false),
    nat: z.boolean().optional(),
    laptop: z.boolean().optional(),
    volume: z.union([z.boolean(), z.string().regex(/^[a-z0-9-]+$/)]).optional(),
    password: z.string().regex(/^.+$/).optional(),
    archive: z.boolean().optional(),
    watchdog: z.boolean().optional(),
  })
  .refine(
    ({ kind, password, archive, watchdog }) =>
      kind === "mac" || ![password, archive, watchdog].some(Boolean),
    "password, archive and watchdog are only for the kind mac",
  );

/** The keys that a host is made from. A mistake in another one is left for the program to report. */
const NEEDED = /^hosts\..*\.(ssh_host|ssh_user|ringrift_path|p2p_port|is_container|gpu)$/;

/** The hosts as the program reads them. */
function readHosts(inventory: string, file: string): ReadonlyMap<string, Host> {
  const { fleet, findings } = loadInventory(inventory, file);
  const errors = findings.filter(({ severity, code, path }) => {
    const spoilsHost =
      code === "host-not-a-mapping" || (code === "invalid-value" && NEEDED.test(path));
    return severity === "error" && (fleet === undefined || spoilsHost);
  });
  if (fleet !== undefined && errors.length === 0) return fleet.hosts;
  throw new LabError("input", errors.map(formatFinding).join("\n"));
}

function readFacts(facts: string): Record<string, z.infer<typeof rawMachine>> {
  const document = parseDocument(facts, { merge: true, stringKeys: true });
  const [error] = document.errors;
  if (error) throw new LabError("input", `machines: ${error.message}`);
  const result = z.record(z.string(), rawMachine).safeParse(document.toJS() ?? {});
  if (result.success) return result.data;
  throw new LabError("input", `machines:\n${z.prettifyError(result.error)}`);
}

/** The home directory of a login user. */
export function homeOf(user: string): string {
  return user === "root" ? "/root" : `/home/${user}`;
}

/**
 * Reads the lab's hosts from an inventory and a file of facts about the machines. A host without facts is a bare
 * container if the program takes it for a container, else a systemd machine.
 * @throws LabError "input" when a text does not parse, a name or user is not valid on a host, an address is outside the
 * lab's net or used twice, or facts name an unknown host
 */
export function readMachines(inventory: string, facts: string, file = "inventory"): Machine[] {
  const hosts = readHosts(inventory, file);
  const known = readFacts(facts);
  const unknown = Object.keys(known).find((name) => !hosts.has(name));
  if (unknown !== undefined) {
    throw new LabError("input", `machines: "${unknown}" is not a host of the inventory`);
  }
  const taken = new Map([[LAB_ADDRESS, "the lab"]]);
  return [...hosts].map(([name, host]) => {
    const address = host.ssh.host;
    if (!/^[A-Za-z0-9][A-Za-z0-9.-]*$/.test(name)) {
      throw new LabError(
        "input",
        `hosts."${name}": the lab gives a host its name, which is letters, digits, "-" and "."`,
      );
    }
    if (!isInLabNet(address)) {
      throw new LabError(
        "input",
        `hosts.${name}.ssh_host: "${address}" is not an address the lab can give to a host`,
      );
    }
    for (const one of [address, ...(known[name]?.nat ? outgoingAddresses(address) : [])]) {
      const other = taken.get(one);
      if (other !== undefined)
        throw new LabError("input", `hosts.${name}.ssh_host: ${one} belongs to ${other} already`);
      taken.set(one, one === address ? name : `the router of ${name}`);
    }
    const { user } = host.ssh;
    if (!/^[a-z_][a-z0-9_-]*$/.test(user)) {
      throw new LabError("input", `hosts.${name}.ssh_user: "${user}" cannot be a user of a host`);
    }
    const fact = known[name] ?? {
      kind: host.isContainer ? ("bare" as const) : ("systemd" as const),
      tun: false,
      netAdmin: false,
      venv: false,
      modules: false,
    };
    const { gpus } = host;
    return {
      name,
      ...fact,
      ...(gpus > 0 ? { gpus } : {}),
      address,
      user,
      checkout: host.ringriftPath === undefined ? null : aiServicePathOf(host),
      port: host.port,
    };
  });
}

/** Whether there is a machine at the address. */
export function isAlive(machine: Machine): boolean {
  return machine.kind !== "dead";
}

/** Returns the primary group of the host's user. */
export function groupOf({ kind, user }: Machine): string {
  if (kind !== "mac") return user;
  return user === "root" ? "wheel" : "staff";
}

/** Returns the bridge to which the machine's link belongs. */
export function bridgeOf({ nat, address }: Machine): string {
  return nat ? lanOf(address) : "br0";
}
