/** The Python libraries with which a path forwarder speaks to a broker. */

import { type Broker } from "../../../hosts/plan/mailboxes";
import { type Tool } from "../../host/spec";

export interface Library {
  /** The library's name at the package index. */
  readonly project: string;
  readonly version: string;
  /** The checksum of its wheel, which is pure Python. */
  readonly sha256: string;
}

/** The newest versions that accept Python 3.8. The forwarder uses internals of theirs, so test any other one. */
export const LIBRARIES: Readonly<Record<Broker["kind"], readonly Library[]>> = {
  nats: [
    {
      project: "nats-py",
      version: "2.17.0",
      sha256: "fc7d01f68957462220d6bdce310cad1707eeb5fbd369903d84217b18ea341c0e",
    },
  ],
  redis: [
    {
      project: "redis",
      version: "6.1.1",
      sha256: "ed44d53d065bbe04ac6d76864e331cfe5c5353f86f6deccc095f8794fd15bb2e",
    },
    // redis imports it before Python 3.11.3.
    {
      project: "async-timeout",
      version: "5.0.1",
      sha256: "39e3809566ff85354557ec2398b55e096c8364bacac9405a7a1fa429e77fe76c",
    },
  ],
  rabbitmq: [
    {
      project: "pamqp",
      version: "3.3.0",
      sha256: "c901a684794157ae39b52cbf700db8c9aae7a470f13528b9d7b4e5f7202f8eb0",
    },
  ],
};

export function requirementOf({ project, version }: Library): string {
  return `${project}==${version}`;
}

/** Returns a broker's libraries as tools: a host keeps each wheel like a pinned binary, outside the daemon's venv. */
export function libraryTools(kind: Broker["kind"]): Tool[] {
  return LIBRARIES[kind].map((library) => ({
    name: `${library.project}.whl`,
    version: library.version,
    sources: {},
    wheel: { requirement: requirementOf(library), sha256: library.sha256 },
  }));
}
