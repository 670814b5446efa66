/** Has scenarios for the problems of disks, copies and results. */

import { type Facts } from "../../../../components/host/facts";
import { type StandbyCopy } from "../../../../components/host/facts/transfers";
import { inPaths } from "../workFacts";
import { healed, showing, type Table } from "./parts";

const withCopy =
  (changes: Partial<StandbyCopy>) =>
  ({ transfers }: Facts): Partial<Facts> => {
    const copy = { source: "h2", term: 1, ageSeconds: 40, maxAgeSeconds: 600, generations: 1 };
    const standby = { ...copy, error: null, ...changes };
    return { transfers: { ...transfers, copies: { running: true, rules: [], standby } } };
  };

function withFailingCopy({ transfers }: Facts): Partial<Facts> {
  const error = "models/hex8_2p.pth is damaged: its checksum differs";
  const problem = { source: "h1", kind: "damaged", error, seconds: 4000, persists: true };
  const behind = { behindFiles: 1, behindBytes: 2 ** 27, behindSeconds: 4000, checkedSeconds: 9 };
  const counts = { copiedFiles: 3, copiedBytes: 2 ** 29, failingSources: 1 };
  const rules = [{ name: "models", ...behind, ...counts, problems: [problem] }];
  return { transfers: { ...transfers, copies: { running: true, rules } } };
}

const withResult = (refused: boolean, reason: string) =>
  inPaths({
    results: {
      waiting: Number(!refused),
      refused: Number(refused),
      newest: [{ workId: "5e1f", model: "models/hex8_2p.pth", ageSeconds: 120, refused, reason }],
    },
  });

export const OF_DATA = {
  "data-lost": [
    {
      title: "the leader has lost its ratings",
      leader: "h2",
      host: "h2",
      arrange: showing("h2", ({ transfers }) => ({
        transfers: { ...transfers, loss: "data/unified_elo.db is gone" },
      })),
      cause: /lost data.*unified_elo\.db/,
      byHand: healed(/bring .*back|restore/i),
      first: /^(?!.*npx fleet leader.*--accept-loss)/,
    },
  ],
  "large-deletion": [
    {
      title: "many models have vanished from the leader",
      leader: "h2",
      host: "h3",
      arrange: showing(
        "h3",
        withCopy({
          deletion: { files: 310, bytes: 2 ** 33, paths: ["models/a.pth"], seconds: 90 },
        }),
      ),
      cause: /310 files.*vanished/,
      byHand: healed(/bring .*back|restore/i),
      first: /^(?!.*npx fleet leader.*--accept-loss)/,
    },
  ],
  "storage-fails": [
    {
      title: "a worker's data disk has become read-only",
      arrange: showing("w1", () => ({ storage: [{ mount: "/srv", cause: "read-only" }] })),
      cause: /\/srv is read-only/,
      byHand: healed(/mount|file system|repair/i),
    },
  ],
  "copy-fails": [
    {
      title: "a model is damaged at its source",
      host: "w1",
      arrange: showing("w1", withFailingCopy),
      cause: /hex8_2p\.pth is damaged/,
      byHand: healed(/replace|remove|when-a-copy-fails/i),
    },
  ],
  "standby-stale": [
    {
      title: "the standby has no room for its copy",
      leader: "h2",
      host: "h3",
      arrange: showing(
        "h3",
        withCopy({ ageSeconds: 7200, error: "the disk would be over 85 % full" }),
      ),
      cause: /2 h old.*over 85 % full/,
      byHand: healed(/space|room|error|when-the-copy-is-stale/i),
    },
  ],
  "standby-behind": [
    {
      title: "a program keeps writing a file that the standby needs",
      leader: "h2",
      host: "h3",
      arrange: showing(
        "h3",
        withCopy({ behind: { files: 1, seconds: 7200, error: "data/live.npz keeps changing" } }),
      ),
      cause: /live\.npz keeps changing/,
      byHand: healed(/exclude|error|when-a-copy-fails/i),
    },
  ],
  "result-waiting": [
    {
      title: "a result waits for the leader",
      arrange: (world) =>
        world.suffer({ on: ["w1"], facts: withResult(false, "HTTP 503"), isHarmless: true }),
      cause: /hex8_2p\.pth.*waited/,
      asksNothing: true,
    },
  ],
  "result-refused": {
    notFollowed:
      "It has no remedy: the forwarder keeps a refused result until it expires, also after its model was collected.",
  },
} satisfies Table<string>;
