import * as fc from "fast-check";
import { orderRestarts, type Restart } from "../../../../components/fleet/rollout/waves";

const worker = (name: string, isAlive = true): Restart => ({
  name,
  isVoter: false,
  isAlive,
  keepsRunning: false,
});
const voter = (name: string, isAlive: boolean, keepsRunning = false): Restart => ({
  name,
  isVoter: true,
  isAlive,
  keepsRunning,
});

describe("orderRestarts", () => {
  it("starts stopped daemons together, and restarts live voters and workers separately", () => {
    const hosts = [
      worker("w3"),
      voter("v2", true),
      worker("w1", false),
      voter("v1", true),
      voter("v9", false),
      worker("w2"),
      voter("v3", true, true),
    ];
    expect(orderRestarts(hosts)).toEqual({
      starting: ["v9", "w1"],
      running: ["v3"],
      voter: ["v1", "v2"],
      worker: ["w2", "w3"],
    });
  });

  it("lists every host once, for any order of the input", async () => {
    const restart = fc.record({
      name: fc.string({ minLength: 1, maxLength: 4 }),
      isVoter: fc.boolean(),
      isAlive: fc.boolean(),
      keepsRunning: fc.boolean(),
    });
    const hosts = fc.uniqueArray(restart, { selector: ({ name }) => name, maxLength: 20 });
    await fc.assert(
      fc.property(hosts, (all) => {
        const order = orderRestarts(all);
        const names = [...order.starting, ...order.running, ...order.voter, ...order.worker];
        expect(names.sort()).toEqual(all.map(({ name }) => name).sort());
        expect(orderRestarts([...all].reverse())).toEqual(order);
      }),
    );
  });
});
