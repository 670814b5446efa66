/** The links of a round, and whether each has moved, judged from what the hosts show. Pure. */

/** Something that a program has noted on a host, by rehearsal_notes.py. */
export interface Note {
  readonly kind: string;
  readonly round: number;
  readonly text?: string;
  /** The checksum of the model that was trained or played. */
  readonly sha256?: string;
  /** The unpacked size of the file that a training read. */
  readonly dataBytes?: number;
  readonly seconds?: number;
}

export interface Job {
  readonly id: string;
  readonly type: string;
  readonly status: string;
  readonly node: string;
  readonly error: string;
}

/** What observe.py prints for one host. */
export interface HostView {
  /** The node that its daemon follows; null if there is none, or if the daemon does not answer. */
  readonly leader: string | null;
  readonly runsLoop: boolean;
  readonly games: readonly string[];
  /** The unpacked size of its training file; 0 without one. */
  readonly dataBytes: number;
  /** The checksums of its candidates and champions, by file name. */
  readonly models: Readonly<Record<string, string>>;
  /** How many jobs of each type the running daemon knows. */
  readonly queued: Readonly<Record<string, number>>;
  /** The trainings and evaluations that it has handed out. */
  readonly jobs: readonly Job[];
  /** Why the loop last refused a promotion. */
  readonly rejection: string | null;
  readonly notes: readonly Note[];
}

/** The hosts' views by their names. A host that is off has none. */
export type Views = ReadonlyMap<string, HostView>;

/** What the links of one round know. Each link adds what it has found for the next ones. */
export interface Round {
  readonly number: number;
  /** A board and a number of players, such as `hex8_2p`. */
  readonly config: string;
  readonly leader: string;
  readonly trainer: string;
  /** The leader's view when the round began. */
  readonly before: HostView;
  /** The least unpacked size of a training file that has this round's games. */
  readonly dataBytes?: number;
  /** The checksum of this round's candidate. */
  readonly candidate?: string;
}

/** A link that is `waiting` fails with this text when its time is over. */
export interface Verdict {
  readonly state: "ok" | "bridged" | "waiting" | "failed";
  readonly text: string;
  readonly found?: Partial<Round>;
}

export const NO_VIEW: HostView = {
  leader: null,
  runsLoop: false,
  games: [],
  dataBytes: 0,
  models: {},
  queued: {},
  jobs: [],
  rejection: null,
  notes: [],
};

/** The same games, exported again, give a file whose size differs by a few bytes. */
const GROWTH = 1.02;

const ok = (text: string, found?: Partial<Round>): Verdict => ({ state: "ok", text, found });
const waiting = (text: string): Verdict => ({ state: "waiting", text });
const failed = (text: string): Verdict => ({ state: "failed", text });
const short = (checksum = ""): string => checksum.slice(0, 12);
const megabytes = (bytes = 0): string => `${(bytes / 1e6).toFixed(2)} MB`;
const viewOf = (views: Views, host: string): HostView => views.get(host) ?? NO_VIEW;
const championOf = (view: HostView, { config }: Round): string | undefined =>
  view.models[`canonical_${config}.pth`];

/** Returns the notes of one kind from all hosts, each with its host. */
export function notesOf(views: Views, kind: string): (Note & { host: string })[] {
  return [...views].flatMap(([host, { notes }]) =>
    notes.filter((note) => note.kind === kind).map((note) => ({ ...note, host })),
  );
}

const notedNow = (views: Views, round: Round, kind: string) =>
  notesOf(views, kind).filter((note) => note.round === round.number);

/** Returns the jobs of one type that the leader has handed out in this round. */
function handedOut(views: Views, { leader, before }: Round, type: string): Job[] {
  const earlier = new Set(before.jobs.map(({ id }) => id));
  return viewOf(views, leader).jobs.filter((job) => job.type === type && !earlier.has(job.id));
}

function lastFailure(jobs: readonly Job[]): string | undefined {
  const job = jobs.find(({ status }) => status === "failed");
  return job && `the job ${job.id} has failed: ${job.error || "its worker gave no reason"}`;
}

function games(views: Views, round: Round): Verdict {
  const { trainer, leader, before } = round;
  const [failure] = notedNow(views, round, "failure");
  if (failure) return failed(`selfplay has failed on ${failure.host}: ${failure.text}`);
  const played = viewOf(views, trainer).games.filter((id) => !before.games.includes(id));
  if (played.length === 0 || notedNow(views, round, "games").length === 0)
    return waiting(`${trainer} has finished no selfplay job`);
  const arrived = played.filter((id) => viewOf(views, leader).games.includes(id));
  const text = `${leader} has ${arrived.length} of the ${played.length} new games of ${trainer}`;
  return arrived.length === played.length ? ok(text) : waiting(text);
}

function exported(views: Views, { leader, config, before }: Round): Verdict {
  const { dataBytes, runsLoop } = viewOf(views, leader);
  const least = Math.floor(before.dataBytes * GROWTH) + 1;
  const earlier = before.dataBytes === 0 ? "" : `, after ${megabytes(before.dataBytes)}`;
  if (dataBytes >= least)
    return ok(`${config}.npz has ${megabytes(dataBytes)} unpacked${earlier}`, { dataBytes: least });
  if (!runsLoop) return waiting(`the training loop does not run on ${leader}`);
  return waiting(`the loop has written no ${config}.npz with the new games`);
}

function queuedTraining(views: Views, round: Round): Verdict {
  const { leader, trainer, dataBytes = 0 } = round;
  const [training] = notedNow(views, round, "training");
  const jobs = handedOut(views, round, "training");
  if (training && (training.dataBytes ?? 0) < dataBytes)
    return failed(`${training.host} trains on a file that lacks the new games`);
  if (training && jobs.length > 0)
    return ok(
      `${training.host} got the daemon's job, and trains on ${megabytes(training.dataBytes)}`,
    );
  if (viewOf(views, trainer).dataBytes < dataBytes)
    return waiting(`the new training file has not reached ${trainer}`);
  const isQueued = (viewOf(views, leader).queued["training"] ?? 0) > 0;
  const cause = isQueued ? `${trainer} has started no queued training` : "none was queued";
  return waiting(lastFailure(jobs) ?? `${trainer} has the training file, but ${cause}`);
}

function candidate(views: Views, round: Round): Verdict {
  const { leader, trainer, config } = round;
  const [model] = notedNow(views, round, "trained");
  const jobs = handedOut(views, round, "training");
  const failure = lastFailure(jobs);
  if (!model) return failure ? failed(failure) : waiting(`${trainer} has written no model`);
  const text = `${short(model.sha256)}, trained in ${model.seconds} s,`;
  if (viewOf(views, leader).models[`candidate_${config}.pth`] === model.sha256)
    return ok(`${text} is in models/ on ${leader}`, { candidate: model.sha256 });
  const isReported = jobs.some(({ status }) => status === "completed");
  return waiting(
    failure ?? `${text} was never ${isReported ? "fetched by" : "reported to"} ${leader}`,
  );
}

function evaluation(views: Views, round: Round): Verdict {
  const played = notedNow(views, round, "played");
  const right = played.filter(({ sha256 }) => sha256 === round.candidate);
  const worker = right.find(({ host }) => host !== round.leader);
  const jobs = handedOut(views, round, "gauntlet");
  const isReported = jobs.some(
    ({ status, node }) => status === "completed" && node === worker?.host,
  );
  if (worker && isReported)
    return ok(`${worker.host} played ${short(worker.sha256)}, and the daemon has the result`);
  if (worker) return waiting(`${worker.host} played the candidate, but has reported no result`);
  const wrong = played.find(({ host }) => host !== round.leader);
  if (wrong)
    return waiting(
      `${wrong.host} played ${wrong.text} (${short(wrong.sha256)}) in place of the candidate`,
    );
  if ((viewOf(views, round.leader).queued["gauntlet"] ?? 0) > 0 || jobs.length > 0)
    return waiting(lastFailure(jobs) ?? "an evaluation is queued, but no worker has played it");
  const own = right.length > 0 ? "; the leader played the candidate itself" : "";
  return waiting(`no evaluation has reached the running daemon${own}`);
}

/** A champion that nobody has played is a failure, whichever link the round has reached. */
export function unplayedChampion(views: Views, round: Round): Verdict | null {
  const champion = championOf(viewOf(views, round.leader), round);
  const isPlayed = notesOf(views, "played").some(({ sha256 }) => sha256 === champion);
  // An earlier round has judged its own champion, or has put it in place itself.
  if (champion === undefined || isPlayed || champion === championOf(round.before, round))
    return null;
  return failed(`${short(champion)} was promoted, but was never played`);
}

function promotion(views: Views, round: Round): Verdict {
  const view = viewOf(views, round.leader);
  if (championOf(view, round) === round.candidate)
    return ok(`the champion is ${short(round.candidate)}, the file that was played`);
  const misnamed = Object.keys(view.models).find(
    (name) => name.startsWith("canonical_") && view.models[name] === round.candidate,
  );
  if (misnamed) return failed(`the candidate was promoted under the name ${misnamed}`);
  const isRejected = view.rejection !== null && view.rejection !== round.before.rejection;
  const cause = isRejected ? `rejected the candidate: ${view.rejection}` : "promoted nothing";
  return unplayedChampion(views, round) ?? waiting(`the loop has ${cause}`);
}

function modelOnWorkers(views: Views, round: Round): Verdict {
  const workers = [...views].filter(([host]) => host !== round.leader);
  const lacking = workers.filter(([, view]) => championOf(view, round) !== round.candidate);
  const names = (hosts: typeof workers): string => hosts.map(([host]) => host).join(", ");
  if (lacking.length > 0) return waiting(`the new champion has not reached ${names(lacking)}`);
  return ok(`${names(workers)} have ${short(round.candidate)}`);
}

/** The new leader has to go on where the lost one stopped. */
export function takeover(views: Views, round: Round, standby: string): Verdict {
  const lagging = [...views].filter(([, { leader }]) => leader !== standby).map(([host]) => host);
  const view = viewOf(views, standby);
  if (lagging.length > 0) return waiting(`${standby} does not lead ${lagging.join(", ")}`);
  if (championOf(view, round) !== round.candidate) return failed(`${standby} lacks the champion`);
  if (view.dataBytes < (round.dataBytes ?? 0)) return failed(`${standby} lacks the training file`);
  const known = new Set(view.jobs.map(({ id }) => id));
  if (!round.before.jobs.every(({ id, status }) => status !== "completed" || known.has(id)))
    return waiting(`${standby} lacks finished jobs of the queue`);
  if (!view.runsLoop) return waiting(`${standby} leads, but runs no training loop`);
  return ok(
    `${standby} leads with the champion, the training file and the queue, and runs the loop`,
  );
}

export interface Link {
  readonly name: string;
  readonly judge: (views: Views, round: Round) => Verdict;
  /** How long the real programs get for it. */
  readonly seconds: number;
}

export const LINKS: readonly Link[] = [
  // If the daemon misses the games, the copier fetches them after 15 minutes.
  { name: "games", judge: games, seconds: 1200 },
  { name: "export", judge: exported, seconds: 420 },
  { name: "queued training", judge: queuedTraining, seconds: 420 },
  { name: "candidate", judge: candidate, seconds: 360 },
  // The loop looks for unevaluated models every five minutes.
  { name: "evaluation", judge: evaluation, seconds: 480 },
  { name: "promotion", judge: promotion, seconds: 360 },
  { name: "model on the workers", judge: modelOnWorkers, seconds: 240 },
];
