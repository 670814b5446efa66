/** Decides whether a takeover is complete, and makes its closing notices. Pure. */

import { shellWord } from "../../../hosts/shellWord";
import { hostList } from "../../shared/hostList";
import { type Notice, nextNotice } from "../conditions/notice";
import { change } from "../conditions/step";
import { commandLine } from "../next/commandLine";
import { type RunEnd, type RunStart } from "../run/hooks";
import { isActivated } from "../run/task";
import { type HeardDaemon } from "./heardDaemons";
import { oldDaemonsOf } from "./heardNotices";

const SHOWN_HOSTS = 12;

/** Returns the hosts that are not known to run our daemon with the present settings. */
export function hostsLeft({ tasks, results, members = new Map() }: RunEnd): string[] {
  const managed = [...tasks.values()].filter(
    ({ name, activate, skipped }) =>
      activate.spec.state === "present" &&
      skipped === undefined &&
      activate.decision.kind !== "in-order" &&
      !isActivated(results.get(name)),
  );
  const others = [...members].flatMap(([name, { isCurrent }]) => (isCurrent ? [] : name));
  return [...managed.map(({ name }) => name), ...others].sort();
}

/**
 * Says which hosts are left after the last step, or else that the takeover is complete.
 * @param loopKills true while a training loop of the team still kills daemons
 */
export function completionNotices(
  start: RunStart,
  end: RunEnd,
  stack: string,
  loopKills: boolean,
  heard: readonly HeardDaemon[],
): Notice[] {
  const left = hostsLeft(end);
  const option = `--stack ${shellWord(stack)}`;
  if (left.length > 0) {
    const reason = `the takeover still waits for ${hostList(left, SHOWN_HOSTS)}. A daemon without its forwarder cannot reach those that have one`;
    return [{ light: "green", reason }];
  }
  const state = loopKills ? "waits only for the restart of your training loop" : "is complete";
  const except =
    heard.length > 0 ? `, except for ${oldDaemonsOf(heard.map(({ name }) => name))}` : "";
  const reason = `the takeover ${state}${except}. Should you ever want the old managers back: \`pulumi config set p2p:state absent ${option}\`, and then \`${commandLine({ stack }, "up")}\`, for one host with --limit`;
  return [
    { light: "green", reason },
    ...tailnetStep(start, stack, option),
    ...(start.config.source ? [] : [pinStep(start, end, option)]),
  ];
}

/** Offers `p2p:tailnet` to a team whose hosts are on a tailnet already. */
function tailnetStep({ config, plan }: RunStart, stack: string, option: string): Notice[] {
  const isOnTailnet = plan.hosts
    .values()
    .some((host) => host.action === "deploy" && host.addresses.tailscale !== null);
  if (config.tailnet || !isOnTailnet) return [];
  const reason = `runs can add new hosts to your tailnet, while your own devices stay as they are: \`pulumi config set --secret ${option} tailscale:apiKey\`, \`${commandLine({ stack }, "pin", "tailscale")}\`, and then \`${commandLine({ stack }, "up")}\``;
  return [{ light: "green", reason }];
}

/** Offers the leader's code for `p2p:source`, or else a voter's. A rented worker must not choose what all hosts run. */
function pinStep({ plan }: RunStart, { tasks }: RunEnd, option: string): Notice {
  const set = (key: string, value: string): string =>
    `pulumi config set --path p2p:source.${key} ${shellWord(value)} --plaintext ${option}`;
  for (const name of [plan.coordinator ?? "", ...plan.voters.declared]) {
    const { holdings, source } = tasks.get(name)?.facts ?? {};
    if (!holdings?.origin || !source) continue;
    const effect = "The next deploy or up then restarts every daemon on the pinned commit";
    const advice = `pin the code that ${name} runs, so that you can deploy commits. ${effect}`;
    const command = `${set("repository", holdings.origin)} && ${set("commit", source.commit)}`;
    const step = { ...change(advice, command), urgency: "later", isDecisive: undefined } as const;
    return nextNotice(step);
  }
  const reason = `npx fleet deploy needs your repository, and the commit that the hosts are to run: \`${set("repository", "URL")}\`, and \`${set("commit", "COMMIT")}\``;
  return { light: "green", reason };
}
