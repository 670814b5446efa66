/**
 * Puts a lab's hosts and the operator's machine on the tailnet, as a team does by hand. They are one person's devices,
 * without tags. Only containers at Vast.ai get a tag and a name, which look just like those of our start script.
 */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type FleetPlan } from "../../hosts/plan/types";
import { startInLab } from "../fleet/background";
import { enterLab, withOwnSys } from "../fleet/enter";
import { withLabValues } from "../fleet/inventoryCopy";
import { type Lab } from "../fleet/lab";
import { LabError } from "../fleet/labError";
import { MIRROR } from "../fleet/network";
import { type Progress } from "../fleet/progress";
import { runChecked } from "../fleet/run";
import { TAILNET_URL } from "../fleet/tailnet";
import { leaderOf } from "../hosts/boot";
import { type Machine } from "../hosts/machine";
import { unit } from "./managers";

/** A host's own device. */
export interface OwnDevice {
  readonly address: string;
  /** The URL of its tailscaled's proxy, if that has one. */
  readonly proxy?: string;
}

export type OwnDevices = ReadonlyMap<string, OwnDevice>;

const VAST_TAG = "tag:vast-nodes";
const PROXY = "localhost:1055";
const TAILSCALED = "/usr/local/bin/tailscaled --no-logs-no-support --statedir=/var/lib/tailscale";

/**
 * Joins the machines, and writes their addresses into the lab's inventory. Every second container gets a proxy, but not the last.
 * @throws LabError "failed"
 */
export async function joinByHand(
  lab: Lab,
  hosts: readonly Machine[],
  plan: FleetPlan,
  { step }: Progress,
): Promise<OwnDevices> {
  const key = await createKey(lab);
  const atVast = hosts.filter(({ name }) => plan.hosts.get(name)?.provider === "vast");
  const vastKey = atVast.length > 0 ? await createVastKey(lab) : "";
  const programs = lab.directory.file("tailnet/programs");
  mkdirSync(programs);
  const archive = join(lab.directory.mirror(), "stable", archiveOf(lab));
  await runChecked("unpacking Tailscale", [
    "tar",
    "-xzf",
    archive,
    "--strip-components=1",
    "-C",
    programs,
  ]);
  await joinBeside(lab, "laptop", [], key);
  const userspace = hosts.filter(({ kind, tun }) => kind !== "mac" && !tun).reverse();
  const joined = hosts.map(async (machine): Promise<[string, OwnDevice]> => {
    const hasProxy = userspace.indexOf(machine) % 2 === 1;
    const isTagged = atVast.includes(machine);
    const name = isTagged
      ? `vast-${machine.name}`
      : `box-${machine.address.split(".").slice(2).join("-")}`;
    const address =
      machine.kind === "mac"
        ? await joinBeside(lab, name, inNetworkOf(lab, machine), key)
        : await joinOnHost(lab, machine, name, hasProxy, isTagged ? vastKey : key);
    const mode = userspace.includes(machine) ? `, ${hasProxy ? "with" : "without"} a proxy` : "";
    step(
      `${machine.name}: is on the tailnet as ${name}${isTagged ? ` under ${VAST_TAG}` : ""}${mode}`,
    );
    return [machine.name, { address, ...(hasProxy && { proxy: `socks5://${PROXY}` }) }];
  });
  const devices = new Map(await Promise.all(joined));
  const inventory = withLabValues(readFileSync(lab.inventory, "utf8"), (host) => {
    const address = devices.get(host)?.address;
    return {
      tailscale_ip: address,
      ...(host === plan.coordinator && address && { ssh_host: address, p2p_public_host: null }),
    };
  });
  writeFileSync(lab.inventory, inventory);
  return devices;
}

function archiveOf(lab: Lab): string {
  return (
    readdirSync(join(lab.directory.mirror(), "stable")).find((name) => name.endsWith(".tgz")) ?? ""
  );
}

/** Calls the tailnet's API; a body makes it a POST. */
async function callApi<T>(lab: Lab, path: string, body?: object): Promise<T> {
  const curl = ["curl", "-fsS", "--noproxy", "*", "--config", "-", "-HAccept: application/json"];
  const data = body ? ["-HContent-Type: application/json", "--data", JSON.stringify(body)] : [];
  const answer = await runChecked(
    `calling the tailnet's API for ${path}`,
    lab.argv([...curl, ...data, `${TAILNET_URL}/api/v2/tailnet/-/${path}`]),
    { input: `user = "${lab.tailnet()?.apiKey}:"` },
  );
  return JSON.parse(answer) as T;
}

/** Creates a reusable auth key. Without tags, its devices belong to a person. */
async function createKey(lab: Lab, more: object = {}): Promise<string> {
  const create = { reusable: true, preauthorized: true, ...more };
  const wanted = { capabilities: { devices: { create } }, expirySeconds: 3600 };
  return (await callApi<{ key: string }>(lab, "keys", wanted)).key;
}

/** Adds the containers' tag to the policy, and returns the key of the team's own start script. */
async function createVastKey(lab: Lab): Promise<string> {
  const policy = await callApi<object>(lab, "acl");
  await callApi(lab, "acl", { ...policy, tagOwners: { [VAST_TAG]: ["autogroup:admin"] } });
  return createKey(lab, { ephemeral: true, tags: [VAST_TAG] });
}

/** Returns a script that logs in with the key on its stdin, and prints the device's address. */
function loginScript(client: string, name: string, more = ""): string {
  const flags = `--timeout=240s --login-server=${TAILNET_URL} --hostname=${name} --accept-dns=false ${more}`;
  // `cat` makes a pipe of stdin, which may be a socket that cannot be opened by a name.
  return `cat | ${client} up ${flags} --auth-key=file:/dev/stdin >&2 && ${client} ip -4`;
}

/** Runs this machine's copy of tailscaled in a network of the lab. Like the app on a Mac, it has no command on a host. */
async function joinBeside(
  lab: Lab,
  name: string,
  enter: readonly string[],
  key: string,
): Promise<string> {
  const file = (path: string): string => lab.directory.file(`tailnet/${path}`);
  const socket = file(`${name}.sock`);
  const tailscaled = [
    file("programs/tailscaled"),
    "--no-logs-no-support",
    `--statedir=${file(name)}`,
    `--socket=${socket}`,
  ];
  // tailscaled must change neither this machine's resolv.conf nor, through /run, its resolver.
  const confined = [
    "unshare",
    "--mount",
    "sh",
    "-ec",
    CONFINE,
    "sh",
    "env",
    "-i",
    "PATH=/nonexistent",
  ];
  await startInLab(
    name,
    lab.init,
    file(`${name}.log`),
    [...enter, ...withOwnSys([...confined, ...tailscaled])],
    socket,
  );
  const login = loginScript(
    `${file("programs/tailscale")} --socket=${socket}`,
    name,
    "--netfilter-mode=off",
  );
  return (
    await runChecked(`joining ${name}`, enterLab(lab.init, "inside", ["sh", "-c", login]), {
      input: key,
    })
  ).trim();
}

const CONFINE =
  'for folder in /etc /run/dbus; do [ ! -d $folder ] || mount -t tmpfs none $folder; done; exec "$@"';

async function joinOnHost(
  lab: Lab,
  machine: Machine,
  name: string,
  hasProxy: boolean,
  key: string,
): Promise<string> {
  const command = [
    TAILSCALED,
    ...(machine.tun ? [] : ["--tun=userspace-networking"]),
    ...(hasProxy ? [`--socks5-server=${PROXY}`] : []),
  ].join(" ");
  const { path, content } = unit("tailscaled", `ExecStart=${command}`);
  const script = [
    `curl -fsS ${MIRROR}/stable/${archiveOf(lab)} | tar -xz --strip-components=1 -C /usr/local/bin`,
    machine.kind === "systemd"
      ? `echo '${content}' > ${path}; systemctl enable --quiet --now tailscaled`
      : `setsid -f ${command} > /var/log/tailscaled.log 2>&1 < /dev/null`,
    "for _ in $(seq 600); do [ ! -S /run/tailscale/tailscaled.sock ] || break; sleep 0.2; done",
    `echo ${key} | (${loginScript("tailscale", name)})`,
  ];
  const { code, stdout, stderr } = await lab.ssh(machine.name, "sudo -H bash -e", {
    input: script.join("\n"),
  });
  if (code !== 0)
    throw new LabError("failed", `${machine.name}: does not join the tailnet. ${stderr}`);
  return stdout.trim();
}

/** Returns the words before a command that runs within the lab, to move it into a host's network. */
function inNetworkOf(lab: Lab, { name }: Machine): string[] {
  return ["nsenter", `--net=/proc/${leaderOf(lab, name)}/ns/net`, "--"];
}
