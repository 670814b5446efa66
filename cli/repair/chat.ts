/** Messages of a pass to Slack and Discord, and its sign of life to a dead man's switch. */

import { sendRequest } from "../../components/http";
import { whyNoAnswer } from "../../components/httpErrors";
import { type StackConfig } from "../stack/config";

const DEADLINE_MS = 15_000;
/** Discord refuses more than 2000 characters. */
const MAX_LENGTH = 1900;

/** Texts come partly from hosts, which must not be able to mention anybody or hide a link. */
const BODIES = {
  "p2p:slackWebhook": (text: string) => ({
    text: text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;"),
    mrkdwn: false,
    unfurl_links: false,
  }),
  "p2p:discordWebhook": (text: string) => ({
    content: text.replaceAll("](", "] (").slice(0, MAX_LENGTH + 1),
    allowed_mentions: { parse: [] },
  }),
};

/** @returns why a service did not take the message, a line each */
export async function tellChat(config: StackConfig, message: string): Promise<string[]> {
  const text = message.length > MAX_LENGTH ? `${message.slice(0, MAX_LENGTH)}…` : message;
  const sent = Object.entries(BODIES).map(([key, bodyOf]) => post(config, key, bodyOf(text)));
  return (await Promise.all(sent)).flat();
}

export function pingWatchdog(config: StackConfig): Promise<string[]> {
  return post(config, "p2p:watchdogUrl", {});
}

/** The URL is a secret, so no error quotes it. */
async function post(config: StackConfig, key: string, json: object): Promise<string[]> {
  const url = config.get(key)?.trim();
  if (!url) return [];
  if (!URL.canParse(url)) return [`${key}: it is no URL`];
  try {
    const { ok, status } = await sendRequest(url, { method: "POST", json, deadline: DEADLINE_MS });
    return ok ? [] : [`${key}: status ${status}`];
  } catch (error) {
    return [`${key}: ${whyNoAnswer(error).replace(/\w+:\/\/\S+/g, "its URL")}`];
  }
}
