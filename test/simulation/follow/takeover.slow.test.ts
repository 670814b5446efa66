/** Follows the screens of a takeover. */

import { flagOf, SWITCHES, withFlags } from "../../../components/fleet/common/overrides";
import { renderText } from "../../../components/fleet/report/text";
import { withOldDaemons } from "../oldDaemons";
import { SimulatedStack, withoutWaiting } from "../stack";
import { expectHelp, type Screen, type World } from "./follower";

withoutWaiting();

const HOSTS = ["h1", "h2", "h3", "w1", "w2"];

class TakeoverWorld implements World {
  readonly pinned = undefined;
  readonly stack = new SimulatedStack(HOSTS);

  constructor(training: readonly string[]) {
    const { stack } = this;
    const { hosts } = stack;
    stack.settings = { takeover: true, inventoryCopy: "whole", paths: { enabled: false } };
    Object.assign(stack.settings, { identitySecret: undefined });
    withOldDaemons(stack);
    for (const name of training) hosts.faults.set(name, "training");
    const runPhase = hosts.runPhase.bind(hosts);
    // The agent defers a host whose old daemon trains, and the training ends only for a run that waits.
    hosts.runPhase = (connection, phase, stdin) => {
      const { node, drainSeconds } = JSON.parse(stdin) as { node: string; drainSeconds?: number };
      if (phase === "activate" && drainSeconds) hosts.faults.delete(node);
      const verdict = { phase, node, ok: true, steps: [], notes: [] };
      return phase === "activate" && hosts.faults.get(node) === "training"
        ? Promise.resolve({ kind: "verdict", verdict: { ...verdict, outcome: "deferred" } })
        : runPhase(connection, phase, stdin);
    };
  }

  get takenOver(): string[] {
    return this.stack.hosts.all().flatMap(({ name, active }) => (active ? name : []));
  }

  async type([verb, ...words]: readonly string[]): Promise<Screen> {
    const switches = SWITCHES.filter((name) => words.includes(flagOf(name)));
    const variables = {
      ...Object.fromEntries(switches.map((name) => [name, "true"])),
      P2P_LIMIT: words.find((_, index) => words[index - 1] === "--limit") ?? "",
    };
    const { recap } = await this.stack[verb === "up" ? "up" : "preview"](variables);
    const text = withFlags(renderText(recap, 100, { by: "fleet" }));
    return { code: Number(recap.light === "red"), text };
  }

  fingerprint = () => Promise.resolve(this.takenOver.join());
  ailments = () => Promise.resolve([]);
  takeHarms = () => [];
}

it.each([
  ["no worker trains", []],
  ["one worker trains", ["w2"]],
  ["all workers train", ["w1", "w2"]],
])("takes every host over while %s", (title, training) => {
  const until = ({ takenOver }: TakeoverWorld) => takenOver.length === HOSTS.length;
  return expectHelp(new TakeoverWorld(training), { title, until }, ["preview"], "");
});
