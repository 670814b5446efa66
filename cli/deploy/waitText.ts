/** Words what `fleet deploy` says while every host that could be the canary is busy. Pure. */

import { flagOf, WAIT_FOR_JOBS, withOverrides } from "../../components/fleet/overrides";
import { IDLE_GPU } from "../../components/fleet/report/awaitedJobs";
import { forFlag } from "../../components/host/facts/deploys";
import { clip, wrap } from "../../components/shared/columns";
import { hostList } from "../../components/shared/hostList";
import { singleLine } from "../../components/shared/untrusted";
import { shellWord } from "../../hosts/shellWord";
import { type Deployment } from "./deployment";
import { short } from "./lines";

const SHOWN_HOSTS = 12;

/** Lists the busy hosts with the ages of their jobs, and says what the wait means. */
export function busyLines(
  { target, found = [], awaited = [], lockedMacs = [] }: Deployment,
  width: number,
): string[] {
  const busy = found.filter(({ host }) => awaited.includes(host));
  const more = busy.length - SHOWN_HOSTS;
  const password =
    lockedMacs.length > 0
      ? ` The password of ${hostList(lockedMacs, 3)} is needed after that.`
      : "";
  return [
    `No host is free to try ${short(target.commit)} first:`,
    ...busy
      .slice(0, SHOWN_HOSTS)
      .flatMap((one) => [
        clip(`  ${one.host}: ${singleLine(one.jobs ?? "a job")}`, width),
        ...(one.idleJobCommand ? [`    ${IDLE_GPU}`, `    ${singleLine(one.idleJobCommand)}`] : []),
      ]),
    ...(more > 0 ? [`  and ${more} more`] : []),
    ...wrap(
      `The plan is that of the run after a wait. It drains them, and makes the first free one the canary, here ${busy[0]?.host}. The stack is not locked meanwhile.${password}`,
      width,
      "",
      "",
    ),
  ];
}

/** Returns the commands that ship the commit although the hosts are busy. */
export function waitCommands({ target, limit, deployId, stackFlag, hasYes }: Deployment): string[] {
  const rest = `${limit ? ` --limit ${shellWord(limit.join())}` : ""}${forFlag(deployId)}${stackFlag}${hasYes ? " --yes" : ""}`;
  const command = (flag: string) =>
    withOverrides(`npx fleet deploy ${target.commit} ${flag}${rest}`);
  return [
    `To ship it once the first job has ended: ${command("--wait-for-canary")}`,
    `To wait for every job, with the stack locked: ${command(flagOf(WAIT_FOR_JOBS))}`,
  ];
}
