/** Writes the messages about the access that a tailnet change removes, and the connections that it would cut. Pure. */

import { CUT_OFF_OVERRIDE } from "../../../fleet/common/overrides";
import { hostList } from "../../../shared/hostList";
import { inlineJson } from "../edit";
import { type Cut } from "./cutOff";
import { type Loss, OTHER_LOGINS } from "./losses";
import { type SshLogin } from "./policy";
import { LAST_PORT, type PortRange, PROTOCOLS } from "./rules";
import { type Peer } from "./selectors";

const SHOWN_PEERS = 5;
const SHOWN_QUESTIONS = 2;

/** Lists the first few peers, each once. */
export const listed = (names: readonly string[]): string =>
  hostList([...new Set(names)], SHOWN_PEERS);

function doubtOf(questions: readonly string[]): string {
  const asked = [...new Set(questions)].map((question) => `whether ${question}`);
  return asked.length === 0 ? "" : ` (it is not known ${hostList(asked, SHOWN_QUESTIONS)})`;
}

/** Returns a line such as `laptop → h2, h3: all ports except tcp:22`. */
export function lossLine({ from, to, ports, logins, questions }: Loss): string {
  const what = [portsText(ports), ...loginTexts(logins)].filter(Boolean).join("; ");
  return `${listed(from)} → ${listed(to)}: ${questions.length > 0 ? "perhaps " : ""}${what}${doubtOf(questions)}`;
}

function rangeText({ protocol, first, last }: PortRange): string {
  if (first === 1 && last === LAST_PORT) return `${protocol}:*`;
  return `${protocol}:${first === last ? first : `${first}-${last}`}`;
}

/** Lists sorted ranges, or the other ports if those are fewer. */
export function portsText(ranges: readonly PortRange[]): string {
  const size = ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  if (size <= LAST_PORT) return ranges.map(rangeText).join(", ");
  const gaps = PROTOCOLS.flatMap((protocol) => {
    const own = ranges.filter((range) => range.protocol === protocol);
    return [0, ...own.map(({ last }) => last)]
      .map((end, index) => ({
        protocol,
        first: end + 1,
        last: (own[index]?.first ?? LAST_PORT + 1) - 1,
      }))
      .filter(({ first, last }) => first <= last);
  });
  return gaps.length === 0 ? "all ports" : `all ports except ${gaps.map(rangeText).join(", ")}`;
}

function loginTexts(logins: readonly SshLogin[]): string[] {
  const names = (isUnchecked: boolean): string[] =>
    logins
      .filter((one) => one.isUnchecked === isUnchecked)
      .map(({ login }) => (login === OTHER_LOGINS ? "other users" : login));
  const refused = names(false);
  const checked = names(true).filter((name) => !refused.includes(name));
  return [
    ...(refused.length > 0 ? [`Tailscale SSH as ${refused.join(", ")}`] : []),
    ...(checked.length > 0 ? [`Tailscale SSH without a check as ${checked.join(", ")}`] : []),
  ];
}

/** Returns the end of a sentence about a change: what it would cut, and how to keep that. */
export function cutsText(cuts: readonly Cut[]): string {
  const ssh = cuts.filter(({ login }) => login !== undefined);
  const paths = cuts.filter(({ login }) => login === undefined);
  const ends = (some: readonly Cut[], end: "from" | "to") =>
    listed(some.map((cut) => cut[end].name));
  const lost = [
    ...(ssh.length > 0 ? [`the run's SSH from ${ends(ssh, "from")} to ${ends(ssh, "to")}`] : []),
    ...(paths.length > 0
      ? [`the last path from ${ends(paths, "from")} to ${ends(paths, "to")}`]
      : []),
  ];
  const questions = cuts.flatMap((cut) => cut.questions);
  const remedies = [...remediesFor(ssh), ...remediesFor(paths)].join(", and ");
  return `${questions.length > 0 ? "may" : "would"} cut ${lost.join(", and ")}${doubtOf(questions)}. First ${remedies}. ${CUT_OFF_OVERRIDE}`;
}

/** A grant with more addresses than this is described, and not printed. */
const MAX_ADDRESSES = 8;

function remediesFor(cuts: readonly Cut[]): string[] {
  const blocked = cuts.filter(({ cause }) => cause === "port");
  // Addresses are valid in the policy before the fleet's tags exist, and stay right when a device is tagged.
  const addresses = (peers: Peer[]) => [...new Set(peers.map((peer) => peer.addresses[0] ?? ""))];
  const src = addresses(blocked.map(({ from }) => from));
  const dst = addresses(blocked.map(({ to }) => to));
  const ip = [...new Set(blocked.map(({ port, portAfter = port }) => `tcp:${portAfter}`))];
  const isPrintable = src.length + dst.length <= MAX_ADDRESSES && ![...src, ...dst].includes("");
  const remedies = {
    name: "replace the device's name in the inventory with its tailnet address",
    port: isPrintable
      ? `add ${inlineJson({ src, dst, ip })} to your policy's grants`
      : `allow ${ip.join(", ")} between them in your policy`,
    login: "let an ssh rule of your policy accept the run's login",
  };
  return [...new Set(cuts.map(({ cause }) => remedies[cause]))];
}
