/** The last section of docs/reference/performance.md, which the rollout's benchmark writes. */

export const ROLLOUT = "## A daemon that restarts slowly";

export interface Shipped {
  readonly tool: string;
  /** The number of voters that restart together. */
  readonly voters: number;
  readonly seconds: number;
  /** In bytes. */
  readonly memory: number;
}

const METHOD = `\`npm run bench -- rollout CHECKOUT\` ships one commit with each tool, in turns on the same 28 lab hosts. Nine are voters, and the round trip is 80 ms. \`CHECKOUT\` has the earlier version. These are single runs. \`fleet deploy\` depends more on the cores' speed than pyinfra does, so their ratio varies.

This daemon imports 400 more sources, waits 3 s before it listens, and is killed 20 s after SIGTERM (the default of \`p2p:stopSeconds\`). Its sources have 0.5 MB, and the real ones 11 MB. The wait for the leader's first claim is not counted.`;

/** Replaces the section. Each ratio compares a row with the row of pyinfra that restarts as many voters at a time. */
export function withRollout(page: string, runs: readonly Shipped[]): string {
  const rows = runs.map(({ tool, voters, seconds, memory }) => {
    const other = runs.find((run) => run.tool === "pyinfra" && run.voters === voters);
    const ratio = other ? (seconds / other.seconds).toFixed(2) : "";
    const megabytes = Math.round(memory / 2 ** 20);
    return `| ${tool} | ${voters} | ${seconds.toFixed(1)} s | ${ratio} | ${megabytes} MB |`;
  });
  const table = [
    "| tool | voters at a time | time | ratio to pyinfra | controller memory |",
    "| --- | ---: | ---: | ---: | ---: |",
    ...rows,
  ];
  return [page.split(ROLLOUT)[0]?.trimEnd(), ROLLOUT, METHOD, table.join("\n")].join("\n\n");
}
