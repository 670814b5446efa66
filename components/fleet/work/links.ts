/** Finds when each link of the training round last moved. Pure. Problems and alerts are judged by the same ages. */

import { type Queue } from "../../host/facts/queue";
import { describeAge } from "../../shared/age";
import { plural } from "../common/amounts";
import { loopFileAge, type WorkView } from "./problems";
import { type Link } from "./types";

/** A copy keeps its file's time, but hosts are probed at different moments and have their own clocks. */
const SAME_FILE_SECONDS = 120;

const TITLES: Readonly<Record<Link["link"], string>> = {
  games: "games",
  export: "export",
  training: "queued training",
  candidate: "candidate",
  evaluation: "evaluation",
  promotion: "promotion",
  workers: "model on the workers",
};

/**
 * Returns the links in the order of the round, except those that cannot be seen, such as a self-managed leader's files.
 */
export function roundLinks(view: WorkView): Link[] {
  const own = view.leader && view.facts.get(view.leader.name)?.work;
  const queue = view.queue?.error === null ? view.queue : undefined;
  const promoted = loopFileAge(view, "promotedModelAgeSeconds");
  return [
    ...link("games", own?.gameAgeSeconds),
    ...link("export", loopFileAge(view, "trainingFileAgeSeconds")),
    ...link("training", queue?.trainingQueuedAgeSeconds, unread(queue, "training")),
    ...link(
      "candidate",
      own?.candidateAgeSeconds,
      onlyCopied(own?.copiedCandidateAgeSeconds, own?.candidateAgeSeconds),
    ),
    ...link("evaluation", queue?.evaluationAgeSeconds, unread(queue, "gauntlet")),
    ...link("promotion", promoted),
    ...onWorkers(view, promoted),
  ];
}

function link(name: Link["link"], age: number | null | undefined, note?: string): Link[] {
  return age === undefined ? [] : [{ link: name, ageSeconds: age, note: note ?? null }];
}

function unread(queue: Queue | undefined, type: string): string | undefined {
  const jobs = queue?.unread?.find((row) => row.type === type)?.pending;
  if (jobs === undefined) return undefined;
  return `the queue's file has ${plural(jobs, `${type} job`)} that the daemon does not hand out`;
}

function onlyCopied(copied?: number | null, reported?: number | null): string | undefined {
  if (copied === undefined || copied === null || copied >= (reported ?? Infinity)) return undefined;
  return `the newest one, ${describeAge(copied)} old, is only in data/candidates, where nothing evaluates it`;
}

function onWorkers({ facts, leader }: WorkView, promoted: number | null | undefined): Link[] {
  const ages = [...facts].flatMap(([name, found]) => {
    const age = found?.work?.promotedModelAgeSeconds;
    return name === leader?.name || age === undefined ? [] : [age ?? Infinity];
  });
  if (!leader || ages.length === 0) return [];
  const newest = Math.min(...ages);
  const lacking = ages.filter((age) => age > (promoted ?? Infinity) + SAME_FILE_SECONDS).length;
  const note = `the newest promoted model is missing on ${lacking} of ${plural(ages.length, "worker")}`;
  return link("workers", newest === Infinity ? null : newest, lacking > 0 ? note : undefined);
}

/**
 * Returns a text such as `queued training 4 min ago`. The queue forgets jobs, so a link without an age may have moved
 * earlier.
 */
export function describeLink({ link: name, ageSeconds }: Link): string {
  if (ageSeconds !== null) return `${TITLES[name]} ${describeAge(ageSeconds)} ago`;
  return `no ${["training", "evaluation"].includes(name) ? "recent " : ""}${TITLES[name]}`;
}

/** Returns one line for each link that has a note. */
export function linkNotes(links: readonly Link[]): string[] {
  return links.flatMap(({ link: name, note }) => (note === null ? [] : `${TITLES[name]}: ${note}`));
}
