import { checksFact, type ForwarderReport } from "../../../../components/host/facts/checks";
import { eventually } from "../../../eventually";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import {
  ask,
  cleanUp,
  type Forwarder,
  link,
  type Link,
  pair,
} from "../../features/paths/forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

afterEach(cleanUp);

async function check({ admin }: Forwarder, query = ""): Promise<ForwarderReport> {
  const { body } = await ask("127.0.0.1", admin, { path: `/check${query}` });
  const forwarder: unknown = JSON.parse(body);
  return checksFact.parse({ forwarder, monitor: null })?.forwarder as ForwarderReport;
}

it("a voter's forwarder pings a worker on request, and counts only the run's own requests", async () => {
  let wire: Link | undefined;
  const { a } = await pair({
    waysToB: async (inbound) => {
      wire = await link(inbound);
      return { watch: false, direct: `127.0.0.1:${wire.port}` };
    },
  });
  const untried = [{ path: "direct", state: "untried", reason: "", peers: ["b"] }];
  const works = async (query: string) => (await check(a, query)).working["direct"];
  expect(await check(a, "?run=1")).toMatchObject({ peers: null, problems: untried });
  await eventually(() => works("?run=1&ping=1"));
  expect((await check(a)).problems).toEqual([]);

  await wire?.set("refuse");
  expect((await check(a, "?run=2")).working).toEqual({});
  const problems = async () => (await check(a, "?run=2&ping=1")).problems;
  await eventually(async () => (await problems()).find(({ state }) => state === "fails"));
  expect(await problems()).toMatchObject([{ path: "direct", peers: ["b"] }]);

  await wire?.set("open");
  await eventually(() => works("?run=2&ping=1"));
});
