/** What the stand-in reports about its resources, read as a probe reads it. */

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { workFact } from "../../../components/host/facts/work";
import { eventually } from "../../eventually";
import { LEADS, type Node, node, program } from "./nodes";
import { checkout, cleanUp, getJson, prepareStandIns } from "./standIn";

prepareStandIns();
afterEach(cleanUp);

const PROBE = `
import json, sys
sys.path.insert(0, "payload")
from agent.daemon import health
from agent.facts import workload
from agent.network import ports
host, port = sys.argv[1].split(":")
answers = {}
health.status_fact(host, int(port), answers=answers)
health.health_fact(host, int(port), answers=answers)
request = {"aiServicePath": sys.argv[2], "work": {}}
print(json.dumps(workload.fact(request, answers, ports.holders(int(port)))))`;

function probe({ at }: Node, folder: string) {
  const { stdout } = spawnSync("python3", ["-Bc", PROBE, at, folder], { encoding: "utf8" });
  return workFact.parse(JSON.parse(stdout));
}

it("reports its busiest GPU, and is unhealthy over a limit that the team has set", async () => {
  const dir = checkout();
  writeFileSync(join(dir, ".env.local"), "RINGRIFT_P2P_MIN_MEMORY_GB=8\n");
  const tools = program("nvidia-smi", "#!/bin/sh\necho 3, 10, 100; echo 60, 25, 100\n");
  const env = {
    PATH: `${tools}:${process.env["PATH"]}`,
    RINGRIFT_P2P_DISK_WARNING_THRESHOLD: "0",
    RINGRIFT_STANDIN_MEMORY_GB: "16",
  };
  const a = await node("a", "127.23.9.1", env, "", dir);
  await eventually(async () => (await getJson(`http://${a.at}/health`)).gpu_percent || undefined);
  expect((await getJson(`http://${a.at}/health`)).healthy).toBe(false);
  expect(probe(a, dir)).toMatchObject({
    selfplayJobs: 0,
    gpuPercent: 60,
    gpuMemoryPercent: 25,
    memoryGb: 16,
    limits: { diskPercent: 0, memoryPercent: 75, minMemoryGb: 8 },
    expected: { selfplay: true, training: true },
  });
});

it("as the leader, starts no selfplay on a node with less memory than its own limit", async () => {
  const small = { RINGRIFT_STANDIN_MEMORY_GB: "16", RINGRIFT_P2P_MIN_MEMORY_GB: "8" };
  const b = await node("b", "127.23.9.2", small);
  const c = await node("c", "127.23.9.3", {});
  const env = { ...LEADS, RINGRIFT_STANDIN_JOBS_SECONDS: "0.3" };
  const a = await node("a", "127.23.9.1", env, `${b.at},${c.at}`);
  const jobs = ({ stdout }: Node) => stdout().match(/"POST \/start_job /g) ?? [];
  await eventually(async () => {
    const { alive_peers } = await getJson(`http://${a.at}/status?no_cache=true`);
    return (alive_peers === 2 && jobs(c).length > 2) || undefined;
  });
  expect(jobs(b)).toEqual([]);
});
