/** What servers of all kinds have in common, as the stack runs them on relays. */

import { sha256 } from "../../host/digest";
import { BASE, VENV_PYTHON } from "../../host/names";
import { type ManagedFile, type PackagesSource, type Readiness, type Tool } from "../../host/spec";
import { CERTIFICATE_NAME } from "./certificate";

/** Bytes of the largest message: forwarders send frames of 60 KB, with names. */
export const LARGEST = 128 << 10;
/** Bytes that wait for one slow node, beyond which the server ends its connection. */
export const MAX_WAITING_BYTES = 32 << 20;

export interface RelayUser {
  readonly node: string;
  readonly password: string;
}

export interface ServerOptions {
  readonly port: number;
  /** The address at which the server listens. @default every address */
  readonly host?: string;
  /** Path on the host of the certificate with its key. */
  readonly certificateFile: string;
  readonly users: readonly RelayUser[];
}

export interface ProgramOptions extends ServerOptions {
  /** Path on the host of its configuration. */
  readonly configFile: string;
  /** The user that runs the server. */
  readonly owner: string;
}

/** One kind of server, as a host runs it. */
export interface Program {
  readonly tool: Tool;
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly files: readonly ManagedFile[];
  /** The secret files' texts by path; a change of one restarts the server. */
  readonly secrets: Readonly<Record<string, string>>;
  /** Lists of users by path, which the server reads again while it runs. */
  readonly users?: Readonly<Record<string, string>>;
  readonly ready: Readiness;
  readonly readySeconds: number;
}

export function programFile(
  path: string,
  text: string,
  mode = "0755",
  owner = "root",
): ManagedFile {
  return { path, text, digest: sha256(text), mode, owner };
}

/** Encodes a node's name for places where dots, colons and asterisks have a meaning. */
export function mailboxWord(node: string): string {
  return Buffer.from(node).toString("hex");
}

/** Returns a check that passes when the server on the port has the relay's certificate. */
export function answersWith({ port, certificateFile }: ServerOptions): Readiness {
  const connection = `socket.create_connection(("127.0.0.1", ${port}), 3)`;
  const context = `ssl.create_default_context(cafile=${JSON.stringify(certificateFile)})`;
  const script = `import socket, ssl; ${context}.wrap_socket(${connection}, server_hostname="${CERTIFICATE_NAME}")`;
  return { argv: [VENV_PYTHON, "-IBc", script] };
}

export interface DebianOptions {
  /** The version as Debian writes it. */
  readonly version: string;
  readonly mirror: string | null;
  /** Packages of this version. */
  readonly packages: readonly string[];
  /** Others that these need, of the version that the host's sources have. */
  readonly libraries: readonly string[];
  readonly member: string;
}

/** Returns a tool that is unpacked from Debian's packages without installing them. */
export function debianTool(name: string, options: DebianOptions): Tool {
  const { version, mirror, libraries, member } = options;
  const packages = [...options.packages.map((one) => `${one}=${version}`), ...libraries];
  const source: PackagesSource = {
    url: `apt:${packages[0] ?? ""}`,
    sha256: sha256(JSON.stringify(packages)),
    packages,
    mirror,
    member,
  };
  return { name, version: withoutEpoch(version), sources: { x86_64: source, aarch64: source } };
}

/** Returns the folder on the host where a tool's Debian packages are unpacked. */
export function rootOf(name: string, version: string): string {
  return `${BASE}/tools/${name}-${withoutEpoch(version)}/root`;
}

/** Removes a version's epoch, whose colon would end the folder's name in a list of folders. */
function withoutEpoch(version: string): string {
  return version.replace(/^\d+:/, "");
}
