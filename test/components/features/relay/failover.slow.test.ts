import { eventually } from "../../../eventually";
import { cleanUp } from "../paths/forwarders";
import { isAt, type Member, PATIENT, relayed } from "./relayed";

jest.setTimeout(180_000);
let members: Record<string, Member>;
const member = (name: string) => members[name] as Member;
const ask = (path = "/") => member("a").ask("b", { path, method: "POST", body: "x" });
const answers = () =>
  eventually(async () => ((await ask("/heartbeat")).status === 200 ? true : undefined));
const isOver = (relay: string) =>
  eventually(async () => {
    const { peers } = await member("a").forwarder.status();
    return peers["b"]?.active === `relay:${relay}` ? true : undefined;
  });

beforeAll(async () => {
  members = await relayed({ relays: ["r1", "r2"], own: { ...PATIENT, silenceSeconds: 6 } });
  for (const name of ["a", "b"]) for (const relay of ["r1", "r2"]) await isAt(member(name), relay);
});
afterAll(cleanUp);

it("loses no repeatable request when one of two relays dies", async () => {
  // An earlier check, before b was connected, may have failed.
  await isOver("r1");
  expect((await ask()).status).toBe(200);
  await member("r1").forwarder.kill("SIGKILL");
  const told = await Promise.all([...Array(20)].map(() => ask("/heartbeat")));
  expect(told.filter(({ status }) => status !== 200).map(({ body }) => body)).toEqual([]);
  await isOver("r2");
  await isAt(member("b"), "r1", false);
  await isAt(member("b"), "r2");
});

it("uses a relay again when it is back, also as the only one", async () => {
  await member("r1").forwarder.start();
  for (const name of ["a", "b"]) await isAt(member(name), "r1");
  await member("r2").forwarder.kill("SIGKILL");
  await answers();
  await isOver("r1");
  await member("r2").forwarder.start();
});

it("reaches a node again after kill -9, and loses no request on an old stream", async () => {
  expect((await ask()).status).toBe(200);
  await member("b").forwarder.kill("SIGKILL");
  await member("b").forwarder.start();
  await isAt(member("b"), "r1");
  // Any method is repeated, because the previous process had not started the request.
  expect((await ask("/anything")).status).toBe(200);
});

it("detects a path to the relay that drops everything", async () => {
  for (const name of ["a", "b"]) await isAt(member(name), "r1");
  await member("r1").way.set("swallow");
  await answers();
  await isAt(member("b"), "r1", false);
  await member("r1").way.set("open");
  await isAt(member("b"), "r1");
});
