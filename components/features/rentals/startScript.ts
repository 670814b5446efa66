/**
 * The script with which a rented machine joins the tailnet, and becomes a node, by itself: before anybody can reach it.
 */

import { gzipSync } from "node:zlib";
import { type FleetId, inFleet, voterTag } from "../../../hosts/plan/fleetId";
import { providerParts, PROVIDERS, type StartProvider } from "../../../hosts/providers";
import { type Start } from "../../../hosts/providers/types";
import { TAILSCALE_SITE } from "../../host/pinnedPrograms";
import { readSource } from "../../host/sources";
import { type TailnetPartOptions } from "../tailnet/part";

export interface StartScriptOptions extends TailnetPartOptions {
  /** The tailnet's control server; null means Tailscale's own. */
  readonly loginServer: string | null;
  /** True if the mirror needs the login in `P2P_MIRROR_AUTH`. @default false */
  readonly isMirrorPrivate?: boolean;
}

/** Where a container gets its configuration as a node. */
export interface FleetEntryPoints {
  /** URL of the shared entry; null: there is none, and only voters on the tailnet are asked. */
  readonly entry: string | null;
  /** TCP port of the path forwarders. */
  readonly port: number;
  /** File on the container with additional CA certificates for the entry; null: there is none. */
  readonly caFile: string | null;
  /** SHA-256 of the join client. */
  readonly client: string;
}

export type { StartProvider };
export const STARTS = providerParts("start") as Readonly<Record<StartProvider, Start>>;
export const START_PROVIDERS = Object.keys(STARTS) as readonly StartProvider[];

/** Returns whether the keys are in the script, because such machines have no variables of their provider. */
export const hasKeysInside = (provider: StartProvider): boolean =>
  STARTS[provider].form === "user-data";

/**
 * The container ends with this command, and only RunPod's own images have /start.sh. Unlike `sleep` as process 1, the
 * shell reaps orphans and obeys SIGTERM.
 */
const KEEP_RUNNING = `[ ! -x /start.sh ] || exec /start.sh
trap exit TERM INT
echo "p2p-fleet: this image has no /start.sh, so nothing else is started"
while :; do sleep 3600 & wait $!; done
`;

/**
 * The script replaces the on-start command of Vast.ai's own templates, so it ends with that command, which starts the
 * image's services and never returns. It copies its variables into a file that all users can read, so it gets no key.
 * These lines are not compressed, so that a template's options can be added. payload/start/become.py has the same folder.
 */
const VAST_BOOT = `unset P2P_START_KEY P2P_TAILNET_KEY P2P_MIRROR_AUTH
boot=/opt/instance-tools/bin/entrypoint.sh
[ ! -x $boot ] || pgrep -x supervisord || exec $boot
`;

/**
 * Returns a provider's start script; for RunPod, whose templates have a start command instead, that command.
 * @param tailnet null: there is none to join
 * @param entryPoints null: it only joins the tailnet, and a run of the stack makes it a node
 * @param keys variables with their values, for user data
 */
export function renderStartScript(
  provider: StartProvider,
  tailnet: StartScriptOptions | null,
  entryPoints: FleetEntryPoints | null = null,
  keys: Readonly<Record<string, string>> = {},
  fleetId?: FleetId,
): string {
  const { form, limit } = STARTS[provider];
  const body = [
    ...(entryPoints ? [nodeText(provider, entryPoints, fleetId)] : []),
    ...(tailnet ? [tailnetText(provider, tailnet, fleetId)] : []),
  ].join("");
  const text =
    form === "command"
      ? asCommand(body + KEEP_RUNNING, entryPoints !== null)
      : form === "script"
        ? asScript(body, limit, VAST_BOOT)
        : asScript(userDataText(provider, keys) + body, limit);
  if (limit !== null && text.length > limit)
    throw new Error(
      `${PROVIDERS[provider].title} takes ${limit} characters, and the start script has ${text.length}`,
    );
  return text;
}

/** Encodes a script as one command, without the quotes and line ends that a form or a shell could change. */
function asCommand(text: string, isLong: boolean): string {
  if (isLong) return `bash -c 'eval "$(echo ${zipped(text)} | base64 -d | gunzip)"'\n`;
  return `bash -c 'eval "$(echo ${Buffer.from(text).toString("base64")} | base64 -d)"'\n`;
}

/** Returns the body as a shell script, compressed if it would be too long. */
function asScript(body: string, limit: number | null, ending = ""): string {
  const plain = `#!/bin/sh\n${body}${ending}`;
  if (limit === null || plain.length <= limit) return plain;
  const [title] = body.split("\n");
  return `#!/bin/sh\n${title}\neval "$(echo ${zipped(body)} | base64 -d | gunzip)"\n${ending}`;
}

/** Compresses a script without its comments and empty lines, for which Vast.ai's limit leaves no room. */
function zipped(text: string): string {
  return gzipSync(text.replace(/^ *(#.*)?\n/gm, ""), { level: 9 }).toString("base64");
}

function userDataText(provider: StartProvider, keys: Readonly<Record<string, string>>): string {
  const quoted = Object.entries(keys).map(([name, value]) => `${name}='${value}'\n`);
  return fill("components/host/templates/user-data.sh", {
    provider,
    id: STARTS[provider].id,
    keys: quoted.join(""),
  });
}

/** The first line of `fetch` for a mirror with a login. Of the three downloaders, curl takes a header on its input. */
const PRIVATE_FETCH = `
  printf 'header "Authorization: Basic %s"\\n' "\${P2P_MIRROR_AUTH:-}" | curl -K - -fsSL -o "$2" "$1"; return`;

function tailnetText(
  provider: StartProvider,
  options: StartScriptOptions,
  fleetId: FleetId,
): string {
  const { version, sha256, mirror, loginServer } = options;
  return fill("components/host/templates/start.sh", {
    provider,
    id: STARTS[provider].id,
    fleet: inFleet("", fleetId),
    version,
    x86_64: sha256.x86_64 ?? "",
    aarch64: sha256.aarch64 ?? "",
    mirror: (mirror ?? TAILSCALE_SITE).replace(/\/$/, ""),
    private: options.isMirrorPrivate ? PRIVATE_FETCH : "",
    login: loginServer === null ? "" : `--login-server=${loginServer}`,
  });
}

/**
 * Ends the script on a machine that is a node already: systemd starts that by itself, and the key in its user data is
 * only good for a day or two.
 */
const IS_NODE =
  '[ "$(cat /etc/ringrift/node-id 2>&1)" != "$node" ] || { echo "$node is a node, and systemd runs it"; exit; }';

function nodeText(
  provider: StartProvider,
  entryPoints: FleetEntryPoints,
  fleetId: FleetId,
): string {
  const { entry, port, caFile, client } = entryPoints;
  return fill("components/host/templates/node.sh", {
    provider,
    id: STARTS[provider].id,
    entry: entry ?? "",
    port: String(port),
    authority: caFile ?? "",
    done: hasKeysInside(provider) ? IS_NODE : ":",
    pin: client,
    // People read it in the sources.
    ask: readSource("payload/start/fetch_client.py")
      .replace(/^ *#.*\n/gm, "")
      .replace(/^( {4})+/gm, (indent) => " ".repeat(indent.length / 4))
      .replace(voterTag(undefined), voterTag(fleetId))
      .trim(),
  });
}

function fill(template: string, values: Readonly<Record<string, string>>): string {
  return readSource(template).replace(/\{\{(\w+)\}\}/g, (_, name: string) => values[name] ?? "");
}
