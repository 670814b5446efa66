import { readFileSync } from "node:fs";
import { join } from "node:path";
import { MockFleet } from "./mockFleet";

const hosts = new MockFleet();
beforeAll(() => hosts.start());
beforeEach(() => hosts.reset());
afterAll(() => hosts.close());

const fleet = (...words: string[]) => hosts.run(words);
const page = () => readFileSync(join(hosts.folder, "page.html"), "utf8");

it("status, its page and why name a relay that does not work, as the recap does", async () => {
  const relays = { v1: "connection refused" };
  const forwarder = {
    peers: null,
    hasAddress: false,
    working: {},
    problems: [],
    relays,
  };
  hosts.change("w1", { checks: { forwarder, monitor: null } });
  const text = "relay v1 from w1: refused (connection refused)";
  const { code, stdout } = await fleet("status", "--html", "page.html");
  expect([code, stdout]).toEqual([0, expect.stringContaining(`\nfailing  ${text}\n`)]);
  expect(page()).toContain(text);
  expect((await fleet("why", "w1")).stdout).toContain(text);
  expect((await fleet("why", "w2")).stdout).not.toContain("relay v1");
});

it("status names a host that it cannot probe, but whose daemon the others hear", async () => {
  hosts.broken.add("w2");
  const { stdout } = await fleet("status", "--html", "page.html");
  expect(stdout).toContain("\nmesh     not probed, but peers still count as alive: w2\n");
  expect(page().match(/still in the mesh/g)).toHaveLength(1);
});
