/** Runs `fleet lab rehearse`, and names the links that it reports. */

import { LINKS } from "../../lab/rehearsal/links";
import { type Rehearsal } from "../../lab/rehearsal/report";
import { fleetAsync, root } from "../cli/run";

export const ROUND = LINKS.map(({ name }) => name);
export const STRANGERS = "no file for strangers";
export const LAST = "no call to a provider";

export async function rehearse(id: string, ...options: string[]) {
  const words = ["lab", "rehearse", "--id", id, "--json", ...options];
  const { code, stdout, stderr } = await fleetAsync(words, root, process.env);
  const links = stdout === "" ? [] : (JSON.parse(stdout) as Rehearsal).links;
  return { code, stderr, states: links.map(({ link, state }) => [link, state]) };
}
