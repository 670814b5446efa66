/** What a relay that is a broker brings to hosts: how each node logs in, and the server on the hosts that relay. */

import { type Broker } from "../../../hosts/plan/mailboxes";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type RelaySettings } from "../../fleet/settings/features/relay";
import { EMPTY_PART } from "../../host/hostPart";
import { type HostPart, type ReservedPort, type SecretFile } from "../../host/spec";
import { natsProgram } from "./nats";
import { type Program, type ProgramOptions, type RelayUser } from "./program";
import { rabbitProgram } from "./rabbitmq";
import { redisProgram } from "./redis";

/** The node's logins at brokers, which payload/forwarder/relay/brokers.py reads. */
export const RELAY_LOGINS = "/etc/ringrift/relay-logins.json";

export const certificateFileOf = (kind: Broker["kind"]): string =>
  `/etc/ringrift/relay-${kind}.pem`;

/** A secret file's text, and a keyed digest that reveals nothing of it. */
export interface KeyedText {
  readonly text: string;
  readonly digest: string;
}

function secretFile(path: string, { text, digest }: KeyedText, owner: string): SecretFile {
  return { path, content: text, digest, owner };
}

export function loginsPart({ connection }: DeployHostPlan, logins: KeyedText): HostPart {
  return { ...EMPTY_PART, secrets: [secretFile(RELAY_LOGINS, logins, connection.user)] };
}

export interface ServerPartOptions {
  readonly kind: Broker["kind"];
  readonly settings: RelaySettings;
  /** Base URL that stands for the vendors'; null: their own. */
  readonly mirror: string | null;
  /** Debian mirror; null: the host's own package sources. */
  readonly aptMirror: string | null;
  readonly users: readonly RelayUser[];
  /** With it, Redis takes a new list of users without a restart. */
  readonly adminPassword: string;
  /** Certificate and key, in PEM. */
  readonly certificate: string;
  readonly keyed: (text: string) => KeyedText;
  /** Who may reach the port; null: the host has no firewall of ours. */
  readonly sources: Pick<ReservedPort, "ipv4" | "ipv6"> | null;
}

export function serverPart(
  { name, connection }: DeployHostPlan,
  options: ServerPartOptions,
): HostPart {
  const { kind, settings, keyed, sources, certificate } = options;
  const { port } = settings;
  const { user } = connection;
  const certificateFile = certificateFileOf(kind);
  const program = programOf(name, options, {
    port,
    certificateFile,
    users: options.users,
    owner: user,
    configFile: `/etc/ringrift/relay-${kind}.conf`,
  });
  const secretFiles = (texts: Readonly<Record<string, string>>): SecretFile[] =>
    Object.entries(texts).map(([path, text]) => secretFile(path, keyed(text), user));
  const secrets = secretFiles({ ...program.secrets, [certificateFile]: certificate });
  return {
    ...EMPTY_PART,
    tools: [program.tool],
    files: program.files,
    services: [
      {
        name: `relay-${kind}`,
        user,
        tools: [program.tool.name],
        argv: program.argv,
        environment: program.environment,
        ready: program.ready,
        files: program.files.map(({ path }) => path),
        secrets: Object.fromEntries(secrets.map(({ path, digest }) => [path, digest])),
        readySeconds: program.readySeconds,
        cutsOff: false,
        restartSeconds: 1,
      },
    ],
    secrets: [...secrets, ...secretFiles(program.users ?? {})],
    ...(sources === null ? {} : { reserved: [{ port, ...sources }] }),
  };
}

function programOf(host: string, options: ServerPartOptions, program: ProgramOptions): Program {
  const { kind, settings, mirror, aptMirror, adminPassword } = options;
  const { nats, redis, rabbitmq } = settings;
  // Each release of a system has its own versions of the packages.
  const versionOf = ({ version, hosts }: NonNullable<typeof redis>) => hosts?.[host] ?? version;
  if (kind === "nats" && nats) return natsProgram(nats, mirror, program);
  if (kind === "redis" && redis)
    return redisProgram(versionOf(redis), aptMirror, program, adminPassword);
  if (kind === "rabbitmq" && rabbitmq)
    return rabbitProgram(versionOf(rabbitmq), aptMirror, program);
  throw new Error(`no ${kind} is to run on relays`);
}
