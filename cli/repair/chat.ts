/**
 * Posts the messages of `fleet repair` to Slack and Discord, and calls `p2p:watchdogUrl` to show that passes still run.
 */

import { sendRequest } from "../../components/shared/http";
import { whyNoAnswer } from "../../components/shared/httpErrors";
import { type StackConfig } from "../shared/stack/config";
import { discordText, slackText } from "./chatText";

const DEADLINE_MS = 15_000;
/** Discord refuses more than 2,000 characters, and counts the escapes. */
const MAX_LENGTH = 1900;
/** Matches a piece of a long line that fits into a message with its escapes, and ends at a space if it can. */
const PIECE = /.{1,400}(?:\s|$)|.{1,400}/gsu;

/** Texts come partly from hosts, which must not be able to mention anybody or hide a link. */
const BODIES = {
  "p2p:slackWebhook": (text: string) => ({
    text: slackText(text),
    mrkdwn: false,
    unfurl_links: false,
  }),
  "p2p:discordWebhook": (text: string) => ({
    content: discordText(text),
    allowed_mentions: { parse: [] },
  }),
};

/** @returns why a service did not take the message, a line each */
export async function tellChat(config: StackConfig, message: string): Promise<string[]> {
  const [first] = inParts([message], MAX_LENGTH);
  const text = first?.wholeLines === 0 ? `${first.text}…` : message;
  const sent = Object.entries(BODIES).map(([key, bodyOf]) => post(config, key, bodyOf(text)));
  return (await Promise.all(sent)).flat();
}

/**
 * Sends the lines in their order, in as many messages as they need. It stops at the first message that is not taken.
 * @returns how many of the lines have arrived, and why the others have not
 */
export async function tellInParts(
  config: StackConfig,
  heading: string,
  lines: readonly string[],
): Promise<{ readonly arrived: number; readonly failures: readonly string[] }> {
  const room = MAX_LENGTH - lengthOf(heading) - 1;
  let arrived = 0;
  for (const { text, wholeLines } of inParts(lines, room)) {
    const failures = await tellChat(config, `${heading}\n${text}`);
    if (failures.length > 0) return { arrived, failures };
    arrived = wholeLines;
  }
  return { arrived, failures: [] };
}

const lengthOf = (text: string): number => discordText(text).length;

/** A line is only divided if it needs more than one part. `wholeLines` counts from the first part. */
function inParts(lines: readonly string[], room: number) {
  const parts: { text: string; wholeLines: number }[] = [];
  lines.forEach((line, index) => {
    const pieces = lengthOf(line) <= room ? [line] : (line.match(PIECE) ?? []);
    pieces.forEach((piece, at) => {
      const wholeLines = index + Number(at === pieces.length - 1);
      const last = parts.at(-1);
      const text = `${last?.text}${at === 0 ? "\n" : ""}${piece}`;
      if (last && lengthOf(text) <= room) Object.assign(last, { text, wholeLines });
      else parts.push({ text: piece, wholeLines });
    });
  });
  return parts;
}

export function pingWatchdog(config: StackConfig): Promise<string[]> {
  return post(config, "p2p:watchdogUrl", {});
}

/** The URL is a secret, so no error quotes it. */
async function post(config: StackConfig, key: string, json: object): Promise<string[]> {
  const url = config.get(key)?.trim();
  if (!url) return [];
  if (!URL.canParse(url)) return [`${key}: it is not a URL`];
  try {
    const { ok, status } = await sendRequest(url, { method: "POST", json, deadline: DEADLINE_MS });
    return ok ? [] : [`${key}: status ${status}`];
  } catch (error) {
    return [`${key}: ${whyNoAnswer(error).replace(/\w+:\/\/\S+/g, "its URL")}`];
  }
}
