/** Writes a text so that Slack and Discord show it as it is, without markup, links or mentions. Pure. */

import { clean } from "../../components/shared/untrusted";

/** Matches Discord's markup within a line. A colon begins an emoji or an address, in which no escape would work. */
const INLINE_MARKUP = /[\\*_~`|<>[\]#@]|:(?=\/\/|[\w+-]+:)/g;
/** Matches the mark of a list's item. */
const LIST_MARK = /(?<=^[ \t]*)[-+]|(?<=^[ \t]*\d+)\./gm;

/** Escapes a text for Discord, which reads every message as Markdown. */
export function discordText(text: string): string {
  return clean(text).replace(INLINE_MARKUP, "\\$&").replace(LIST_MARK, "\\$&");
}

/** Escapes a text for a Slack message that has `mrkdwn: false`. */
export function slackText(text: string): string {
  return clean(text).replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
