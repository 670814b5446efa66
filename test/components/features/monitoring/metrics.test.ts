import { readFileSync } from "node:fs";
import { MONITOR_METRICS, NODE_METRICS } from "../../../../components/features/monitoring/metrics";
import { listPythonFiles } from "../../../../components/host/sources";

const KNOWN = { ...NODE_METRICS, ...MONITOR_METRICS };
const read = (path: string): string => readFileSync(path, "utf8");
const matches = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, found = ""]) => found);

// A failure here means: add the metric or label to components/features/monitoring/metrics.ts, or Prometheus drops it.
describe("the metrics that Prometheus takes from a node", () => {
  const sources = ["payload/exporter", "payload/forwarder"]
    .flatMap((folder) => listPythonFiles(folder).map((name) => `${folder}/${name}`))
    .map(read)
    .join("\n");

  it("are those that exporter and forwarder write", () => {
    const declared = matches(read("payload/exporter/exposition.py"), /^ {4}"(p2p_\w+)":/gm);
    const formatted = matches(sources, /(?:["']|\\n)(p2p_\w+)(?:\{+\w+=| [%{\d])/g);
    expect([...new Set([...declared, ...formatted])].sort()).toEqual(Object.keys(KNOWN).sort());
  });

  it("keep the labels that they write", () => {
    const samples = [...sources.matchAll(/(p2p_\w+)(?:", )?\{+([^}]+)\}/g)];
    expect(samples.length).toBeGreaterThan(8);
    for (const [, name = "", labels = ""] of samples.filter(([, name = ""]) => name in KNOWN))
      expect([name, KNOWN[name]]).toEqual([name, matches(labels, /(\w+)(?:":|=)/g).sort()]);
  });

  it("include all that the rules read", () => {
    const rules = ["rules.yml", "workRules.yml", "rules.ts"]
      .map((file) => read(`components/features/monitoring/${file}`))
      .join();
    expect(matches(rules, /\b(p2p_\w+)/g).filter((name) => !(name in KNOWN))).toEqual([]);
  });
});
