/** Programs beside the daemon reach their own node at the address that it advertises. */

import { loopbackAddress } from "../../../../hosts/plan/number";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import { ask, cleanUp, daemon, forwarder, freeNumber, freePort } from "./forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

afterAll(cleanUp);

it("answers at its own loopback address as it does for a peer", async () => {
  const [{ port: daemonPort, seen }, port, number] = [
    await daemon(),
    await freePort(),
    freeNumber(),
  ];
  const nodes = { a: { number, port } };
  await forwarder({ name: "a", daemonPort, inbound: await freePort(), nodes, ownAddress: true });
  const own = loopbackAddress(number);

  const { status, body } = await ask(own, port, { method: "POST", path: "/work/add", body: "{}" });
  expect([status, JSON.parse(body)]).toEqual([
    200,
    { method: "POST", url: "/work/add", from: own, length: 2 },
  ]);
  expect(JSON.parse((await ask(own, port, { path: "/.p2p/ping" })).body)).toMatchObject({
    node: "a",
  });
  expect(seen).toHaveLength(1);
});
