/** Names the programs that a daemon does not find on the PATH that we give it, and says how to provide them. Pure. */

import { type Notice, withAdvice } from "../../../fleet/conditions/notice";
import { change } from "../../../fleet/conditions/step";
import { type CommandScope, commandLine } from "../../../fleet/next/commandLine";
import { type Facts } from "../../../host/facts";
import { groupBy } from "../../../shared/groupBy";
import { hostList } from "../../../shared/hostList";

const SHOWN_HOSTS = 12;
const LINKS = "/usr/local/bin";
const AT_EACH_START =
  "With aws, each start of the daemon overwrites S3's candidate with the host's own if their sizes differ, even with an older one";

/** Describes an `aws` that the daemon does not find. */
export interface MissingAws {
  readonly path: string;
  /** The command that links it into the daemon's PATH, for the host's login shell. */
  readonly link: string;
}

type HostFacts = Pick<Facts, "programs" | "init">;

export function missingAws(facts: HostFacts | undefined): MissingAws | undefined {
  if (!facts?.programs?.awsFolder) return undefined;
  const path = `${facts.programs.awsFolder}/aws`;
  const sudo = facts.programs.needsSudo ? "sudo " : "";
  // A Mac with Apple silicon comes without this folder.
  const makeFolder = facts.init === "launchd" ? `${sudo}mkdir -p ${LINKS} && ` : "";
  // -f replaces the broken link that an uninstalled aws leaves behind.
  return { path, link: `${makeFolder}${sudo}ln -sf ${path} ${LINKS}/aws` };
}

const describeLoss = ({ path }: MissingAws): string =>
  `the daemon does not find ${path}, so it uploads no trained candidate to S3`;

/** Says what is lost, and what the link does. The command is to follow. */
export function describeMissingAws(aws: MissingAws): string {
  return `${describeLoss(aws)}. ${AT_EACH_START}. To give it aws`;
}

/** Returns one notice for all hosts that need the same link. Each Mac has its own, because its sudo may ask for a password. */
export function missingAwsNotices(
  seen: ReadonlyMap<string, HostFacts>,
  scope: CommandScope,
): Notice[] {
  const found = [...seen].flatMap(([name, facts]) => {
    const aws = missingAws(facts);
    return aws ? [{ name, aws, key: facts.init === "launchd" ? name : aws.link }] : [];
  });
  return groupBy(
    found,
    ({ key }) => key,
    ([{ aws }], alike) => {
      const hosts = alike.map(({ name }) => name);
      const names = hostList(hosts, SHOWN_HOSTS);
      // Only `fleet ssh` has a terminal, in which sudo can ask for a password.
      const verb = hosts.length === 1 ? "ssh" : "exec";
      const command = commandLine(scope, verb, hosts.join(), "--", aws.link);
      const advice = `${AT_EACH_START}. If you accept that, link aws on ${names}`;
      return withAdvice(
        { light: "green", reason: `${names}: ${describeLoss(aws)}` },
        `. ${advice}: \`${command}\``,
        { ...change(advice, command), urgency: "later", isAlwaysShown: true },
      );
    },
  );
}

/** Returns one note for all hosts whose old daemons have the same programs that the new ones would lack. */
export function lostProgramNotes(seen: ReadonlyMap<string, HostFacts>): string[] {
  const found = [...seen].flatMap(([name, { programs }]) =>
    programs?.lost.length ? [{ name, paths: programs.lost }] : [],
  );
  return groupBy(
    found,
    ({ paths }) => paths.join("\n"),
    ([{ paths }], alike) => {
      const names = alike.map(({ name }) => name);
      const warning = paths.some((path) => path.endsWith("/aws")) ? `. ${AT_EACH_START}` : "";
      return `${hostList(names, SHOWN_HOSTS)}: the new daemon does not find the old one's ${paths.join(", ")}; link those that it needs into ${LINKS}${warning}`;
    },
  );
}
