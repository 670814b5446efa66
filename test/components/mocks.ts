/** Strict Pulumi mocks: unknown types and duplicate names throw. */

import { createRequire } from "node:module";
import * as pulumi from "@pulumi/pulumi";
import { type PhaseRunner } from "../../components/host/connector";
import { parseVerdict } from "../../components/host/verdict";

// As in a real run, the SDK takes no stack trace for each promise. Under jest these also cost the reading of source maps.
const { skipRecords } = createRequire(__filename)("../../bin/runtime/sdkRecords.js") as {
  skipRecords: (from: string) => void;
};
skipRecords(__filename);

export interface Registered {
  readonly type: string;
  readonly name: string;
  readonly inputs: Record<string, unknown>;
}

export type Answer = (name: string, inputs: Record<string, unknown>) => Record<string, unknown>;

/** Every stack with forwarders needs `p2p:identitySecret`. */
export const IDENTITY_SECRET = "i".repeat(40);

const SECRET = "4dabf18193072939515e22adb298388d";

/** Unwraps a secret; throws if the value was passed in plain text. */
export function unwrapSecret(value: unknown): unknown {
  if (!pulumi.runtime.isRpcSecret(value)) throw new Error("not a secret");
  return (value as Record<string, unknown>)["value"];
}

export function isSecret(value: unknown): boolean {
  return typeof value === "object" && value !== null && SECRET in value;
}

/** Id and outputs of a resource; throws for an unknown type. */
type NewResource = (
  type: string,
  name: string,
  inputs: Record<string, unknown>,
  importId: string | undefined,
) => { id: string | undefined; state: Record<string, unknown> };

/**
 * Mocks engine and providers: records every resource, and throws for a duplicate name and for every function except
 * the one that reads the state.
 */
export async function startStrictMocks(
  answer: NewResource,
  preview: boolean,
  project = "p2p-fleet",
  state: Record<string, unknown> = {},
): Promise<Registered[]> {
  const registered: Registered[] = [];
  const names = new Set<string>();
  await pulumi.runtime.setMocks(
    {
      newResource({ type, name, inputs, id }) {
        const values = inputs as Record<string, unknown>;
        if (names.has(`${type} ${name}`)) throw new Error(`${type} ${name} is registered twice`);
        names.add(`${type} ${name}`);
        registered.push({ type, name, inputs: values });
        return answer(type, name, values, id);
      },
      call: ({ token }) => {
        if (token === "pulumi:pulumi:readStackResourceOutputs") return { outputs: state };
        throw new Error(`unknown function ${token}`);
      },
    },
    project,
    "test",
    preview,
    "organization",
  );
  return registered;
}

let answerOf: Answer = () => ({});
let ran: string[] = [];

/** Stands in for the hosts: each prints the `stdout` of the answer that `startMocks` got. */
const run: PhaseRunner = (_connection, phase, stdin) => {
  const input = JSON.parse(stdin) as Record<string, unknown>;
  const name = `${String(input["node"])}-${phase}`;
  ran.push(name);
  const parsed = parseVerdict(String(answerOf(name, { input })["stdout"]));
  return Promise.resolve(
    parsed.ok ? { kind: "verdict", verdict: parsed.value } : { kind: "lost", why: parsed.error },
  );
};

/** Options for a rollout on these hosts. */
export const ON_MOCKS = {
  connector: { runPhase: run, disarm: () => Promise.resolve(undefined) },
  settings: {
    soakSeconds: 60,
    drainSeconds: 0,
    checkSeconds: 90,
    endJobs: false,
    extraSoakSeconds: 45,
    canaryCommand: null,
    canaryCommandSeconds: 120,
    skipChecks: false,
  },
};

/** Names of the commands that have run on a host since `startMocks`, in order. */
export const dialled = (): string[] => [...ran];

/** @param answer outputs of a command, in addition to its inputs */
export async function startMocks(answer: Answer, preview = false): Promise<Registered[]> {
  [answerOf, ran] = [answer, []];
  return startStrictMocks((type, name, values) => {
    if (type === "p2p:components:P2pHost") return { id: "", state: {} };
    if (type !== "command:remote:Command") throw new Error(`unknown type ${type}`);
    return { id: `${name}-id`, state: { ...values, ...answer(name, values) } };
  }, preview);
}

/** Silences the SDK's diagnostics, which go to the console without an engine, and removes the mocks after each test. */
export function quietly(): void {
  beforeEach(() => {
    for (const method of ["warn", "error", "info"] as const)
      jest.spyOn(console, method).mockImplementation(() => undefined);
  });
  afterEach(async () => {
    await pulumi.runtime.disconnect();
    jest.restoreAllMocks();
  });
}

/** Connection of a host in these tests; it is never opened. */
export const CONNECTION = {
  host: "192.0.2.1",
  port: 22,
  user: "root",
  keyPath: null,
  hostKey: "ssh-ed25519 AAAA",
  jump: null,
};
