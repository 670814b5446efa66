import * as fs from "node:fs";
import * as path from "node:path";
import pLimit from "p-limit";
import { projectRoot } from "../../components/shared/projectRoot";
import { compare, type Comparison, table } from "./comparison";
import { type EngineName, findRealCli } from "./engine";
import { observe, type Run } from "./observe";
import { loadPrograms } from "./program";
import { sample, seed } from "./sample";

/** Timeout for one program; generous, because a busy machine must not fail the test. */
const timeout = 600_000;
const only = process.env["CONFORMANCE_ONLY"]?.split(",");
const programs = only
  ? loadPrograms().filter(({ name }) => only.includes(name))
  : sample(loadPrograms(), 4);

describe(`the real CLI and the embedded engine (seed ${seed})`, () => {
  const runs = new Map<string, Promise<Run>>();
  const comparisons: Comparison[] = [];

  beforeAll(async () => {
    await findRealCli();
    const limit = pLimit(2);
    for (const program of programs)
      for (const engine of ["real", "embedded"] as const) {
        const run = limit(() => observe(engine, program));
        // The program's own test reports the failure; this avoids an unhandled rejection before it.
        run.catch(() => undefined);
        runs.set(`${program.name} ${engine}`, run);
      }
  }, 3 * timeout);

  afterAll(() => {
    const text = table(comparisons);
    const file = path.join(projectRoot(), ".cache", "conformance.md");
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, text);
    process.stdout.write(`${text.trimEnd().split("\n").slice(-4).join("\n")}\n(${file})\n`);
  });

  const runOn = async (engine: EngineName, program: string): Promise<Run> => {
    const run = await runs.get(`${program} ${engine}`);
    if (run === undefined) throw new Error(`${program} was not run`);
    // After a round trip through JSON, which drops undefined fields.
    return JSON.parse(JSON.stringify(run)) as Run;
  };

  for (const { name } of programs)
    it(
      `behave the same with ${name}`,
      async () => {
        const [real, embedded] = [await runOn("real", name), await runOn("embedded", name)];
        const comparison = compare(name, real.observations, embedded.observations);
        comparisons.push(comparison);
        expect(comparison.embedded).toEqual(comparison.real);
        expect(real.observations.flatMap(({ texts }) => texts)).toEqual([]);
        expect(real.printed.filter((text) => text.includes("exited prematurely"))).toEqual([]);
        expect(embedded.printed.filter((text) => text.includes("planted-"))).toEqual([]);
      },
      timeout,
    );
});
