/** The last section of docs/reference/performance.md, which the rollout's benchmark writes. */

export const ROLLOUT = "## A daemon that restarts slowly";

export interface Shipped {
  readonly tool: string;
  readonly seconds: number;
  /** In bytes. */
  readonly memory: number;
}

const METHOD = `\`npm run bench -- rollout\` ships one commit with each tool, in turns on the same 28 lab hosts. Nine are voters, which restart three at a time, and the round trip is 80 ms. These are single runs. \`fleet deploy\` depends more on the cores' speed than pyinfra does, so their ratio varies.

This daemon imports 400 more sources, waits 3 s before it listens, and is killed 20 s after SIGTERM (the default of \`p2p:stopSeconds\`). Its sources have 0.5 MB, and the real ones 11 MB. The wait for the leader's first claim is not counted.`;

/** Replaces the section. */
export function withRollout(page: string, runs: readonly Shipped[]): string {
  const other = runs.find((run) => run.tool === "pyinfra");
  const rows = runs.map(({ tool, seconds, memory }) => {
    const ratio = other ? (seconds / other.seconds).toFixed(2) : "";
    const megabytes = Math.round(memory / 2 ** 20);
    return `| ${tool} | ${seconds.toFixed(1)} s | ${ratio} | ${megabytes} MB |`;
  });
  const table = [
    "| tool | time | ratio to pyinfra | controller memory |",
    "| --- | ---: | ---: | ---: |",
    ...rows,
  ];
  return [page.split(ROLLOUT)[0]?.trimEnd(), ROLLOUT, METHOD, table.join("\n")].join("\n\n");
}
