/** Runs a command on many hosts in parallel: output by host, progress, and an exit code from the policy. */

import { constants } from "node:os";
import pLimit from "p-limit";
import { type Outcome } from "../../../components/fleet/conditions/outcome";
import { judge, type Judgement } from "../../../components/fleet/conditions/policy";
import { type RemoteExit, type Stream } from "../../../components/host/connector";
import { sshConnector } from "../../../components/host/sshConnector";
import { columnsOf, pad } from "../../../components/shared/columns";
import { groupBy } from "../../../components/shared/groupBy";
import { hostList } from "../../../components/shared/hostList";
import { probeProgress } from "../terminal/progress";
import { colour, printJson } from "../terminal/terminal";
import { RemoteOutput, isDataOutput } from "./hostOutput";
import { type Target, type Targets } from "./target";

export interface EverywhereOptions {
  readonly command: string;
  /** Number of hosts in parallel. */
  readonly parallel: number;
  /** Time limit for each command, in milliseconds. */
  readonly timeout: number | undefined;
  readonly json: boolean;
  /** Print every line at once, mixed with other hosts' lines, until interrupted. */
  readonly follow?: boolean;
  /** A single host's stdout goes unchanged into a file or pipe: it may be an archive. */
  readonly mayBeData?: boolean;
}

interface HostLines {
  readonly stdout: Buffer[];
  readonly stderr: Buffer[];
  omittedBytes: number;
}

/** JSON is printed as one text, so it has at most this much of all hosts' output. */
const MAX_JSON_BYTES = 50_000_000;

const INTERRUPTED: RemoteExit = { outcome: "failed", code: null, reason: "interrupted" };

/** Runs the command on all hosts, and returns the exit code. */
export async function runEverywhere(
  { hosts, policy }: Targets,
  { command, parallel, timeout, json, follow = false, mayBeData = false }: EverywhereOptions,
): Promise<number> {
  const connector = sshConnector(parallel);
  const limit = pLimit(parallel);
  const progress = probeProgress(hosts.length, process.stderr, {
    done: "done on",
    doing: "running on",
  });
  const print = (stream: Stream, text: string): void => {
    progress.end();
    process[stream].write(text);
  };
  const width = Math.max(...hosts.map(({ name }) => columnsOf(name)));
  const isAlone = hosts.length === 1;
  const isRaw = isAlone && mayBeData && isDataOutput();
  const outputByHost = new Map<string, HostLines>();
  const outputs = new Map<string, RemoteOutput>();
  const exits = new Map<string, RemoteExit>();
  let room = MAX_JSON_BYTES;
  const runOn = async (target: Target): Promise<void> => {
    const { name } = target;
    const whole: HostLines = { stdout: [], stderr: [], omittedBytes: 0 };
    const label = isAlone ? "" : `${colour.dim(pad(name, width))}  `;
    const output = new RemoteOutput(label, print, follow || isAlone);
    outputByHost.set(name, whole);
    outputs.set(name, output);
    const onData = (stream: Stream, chunk: Buffer): void => {
      if (json) {
        const kept = Math.min(room, chunk.length);
        if (kept > 0) whole[stream].push(chunk.subarray(0, kept));
        whole.omittedBytes += chunk.length - kept;
        room -= kept;
      } else if (isRaw && stream === "stdout") process.stdout.write(chunk);
      else output.add(stream, chunk);
    };
    exits.set(name, await connector.stream(target.connection, { command, timeout, onData }));
    output.end();
    progress.one();
  };
  const finish = (): Judgement => {
    progress.end();
    const all = new Map(hosts.map(({ name }) => [name, exits.get(name) ?? INTERRUPTED]));
    const judgement = judge(outcomesOf(hosts, all), policy);
    if (json) printJson(asJson(all, outputByHost, judgement));
    else process.stderr.write(summaryOf(all, judgement));
    return judgement;
  };
  // The connections end with this process, and the remote commands with them.
  const onSignal = (signal: NodeJS.Signals): void => {
    for (const output of outputs.values()) output.end();
    // A following command ends only this way, so this is not a failure.
    if (!follow) finish();
    process.exit(128 + constants.signals[signal]);
  };
  for (const signal of SIGNALS) process.once(signal, onSignal);
  try {
    await Promise.all(hosts.map((target) => limit(() => runOn(target))));
    await connector.close();
  } finally {
    for (const signal of SIGNALS) process.off(signal, onSignal);
  }
  const { light } = finish();
  const cut = [...outputByHost].flatMap(([name, { omittedBytes }]) => (omittedBytes ? name : []));
  if (cut.length > 0)
    process.stderr.write(
      `fleet: the output of ${hostList(cut, SHOWN_HOSTS)} is cut, because the JSON holds ${MAX_JSON_BYTES / 1e6} MB in all; without --json, there is no limit\n`,
    );
  return light === "red" || cut.length > 0 ? 1 : 0;
}

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

function outcomesOf(
  hosts: readonly Target[],
  exits: ReadonlyMap<string, RemoteExit>,
): Pick<Outcome, "role" | "kind">[] {
  return hosts.map(({ name, isVoter }) => {
    const { outcome } = exits.get(name) ?? INTERRUPTED;
    return { role: isVoter ? "voter" : "worker", kind: outcome === "ok" ? "healthy" : outcome };
  });
}

function asJson(
  exits: ReadonlyMap<string, RemoteExit>,
  outputByHost: ReadonlyMap<string, HostLines>,
  { light, reasons }: Judgement,
): object {
  const textOf = (name: string, stream: Stream) =>
    Buffer.concat(outputByHost.get(name)?.[stream] ?? []).toString("utf8");
  const hosts = [...exits].map(([name, exit]) => [
    name,
    {
      ...exit,
      stdout: textOf(name, "stdout"),
      stderr: textOf(name, "stderr"),
      omittedBytes: outputByHost.get(name)?.omittedBytes || undefined,
    },
  ]);
  return { light, reasons, hosts: Object.fromEntries(hosts) as object };
}

/** Lists the hosts that failed and why, and then the policy's verdict. */
function summaryOf(exits: ReadonlyMap<string, RemoteExit>, { light, reasons }: Judgement): string {
  const bad = [...exits].filter(([, { outcome }]) => outcome !== "ok");
  const groups = groupBy(
    bad,
    ([, { outcome, reason }]) => `${outcome} ${reason}`,
    ([[, { outcome, reason }]], members) => {
      const names = hostList(
        members.map(([name]) => name),
        SHOWN_HOSTS,
      );
      return `fleet: ${names}: ${outcome === "failed" ? "" : `${outcome}: `}${reason}\n`;
    },
  );
  const done = exits.size - bad.length;
  const place = light === "red" ? "beyond" : "within";
  const verdict = reasons.length === 0 ? "" : `; ${place} p2p:policy: ${reasons.join("; ")}`;
  const count = exits.size === 1 ? "" : `fleet: done on ${done} of ${exits.size} hosts${verdict}\n`;
  return groups.join("") + count;
}

/** One line names at most this many hosts. `--json` has all of them. */
const SHOWN_HOSTS = 12;
