/** `fleet status --json` keeps what version 0.1.0 printed. The fixture is that version's output for these hosts. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Facts } from "../../components/host/facts";
import { healthy, MockFleet } from "./mockFleet";

const hosts = new MockFleet();
beforeAll(() => hosts.start());
afterAll(() => hosts.close());

const { service, status, at } = healthy("w1");
const down = (changes: Partial<Facts["service"]>): Partial<Facts> => ({
  service: service && { ...service, ...changes },
  port: [],
  health: null,
  status: null,
});
const PATHS: Facts["paths"] = {
  watched: {
    v2: { active: "tailscale", up: ["tailscale"], down: {}, daemon: "up" },
    v3: { active: null, up: [], down: { tailscale: "timed out" }, daemon: null },
  },
  relays: { v2: null },
  cutOff: [],
  waiting: [],
  troubles: [],
  mistake: null,
  error: null,
  lendsToken: true,
};

/** The mock has five hosts, so the states take two rounds. */
const ROUNDS: Record<string, () => void> = {
  daemons: () => {
    hosts.change("v1", { paths: PATHS, listening: [{ address: "127.0.0.1", port: 8770 }] });
    hosts.change("v2", down({ startedAt: Date.parse(at) / 1000 }));
    hosts.change("v3", { ...down({ state: "failed" }), lastError: "KeyError: 1" });
    hosts.change("w1", down({ state: "stopped", detail: "inactive (dead)" }));
    hosts.change("w2", { port: [{ pid: 9, ours: false, name: "old.service" }] });
  },
  network: () => {
    const health = { ...healthy("v3").health, uptimeSeconds: 100 } as Facts["health"];
    hosts.change("v3", { health, status: status && { ...status, nodeId: "v3", alive: [] } });
    hosts.broken.add("w1");
    hosts.standIns["192.0.2.5:22"] = "127.0.0.1:1";
  },
};

const FIXTURE = join(__dirname, "fixtures", "status-0.1.0.json");
const RELEASED = JSON.parse(readFileSync(FIXTURE, "utf8")) as Record<string, object>;

/** Times and explanations may differ, but stay texts. */
const withoutTexts = (key: string, value: unknown): unknown =>
  (key === "since" || key === "detail") && typeof value === "string" ? "text" : value;

it.each(Object.keys(ROUNDS))("has every field and state word of 0.1.0: %s", async (round) => {
  hosts.reset();
  ROUNDS[round]?.();
  const { stdout } = await hosts.run(["status", "--json"]);
  expect(JSON.parse(stdout, withoutTexts)).toMatchObject(RELEASED[round] as object);
});
