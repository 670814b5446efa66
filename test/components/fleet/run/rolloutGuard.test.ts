import { type Deploys } from "../../../../components/fleet/deploys/deploys";
import { RolloutGuard } from "../../../../components/fleet/run/rolloutGuard";
import { type Task } from "../../../../components/fleet/run/task";
import { type VerdictTracker } from "../../../../components/fleet/run/verdictTracker";

const VOTERS = ["h1", "h2", "h3", "h4"];

const taskOf = (name: string) =>
  ({
    name,
    isVoter: true,
    activate: { decision: { kind: "needed" }, spec: { state: "present" } },
  }) as Task;

/** Its probes never end. */
function guarded() {
  const asked: string[] = [];
  const voters = new Map(VOTERS.map((name) => [name, undefined]));
  const deploys = { hostReports: { voters }, fleet: { all: [] } } as unknown as Deploys;
  const probe = (names: readonly string[]) => new Promise<never>(() => asked.push(...names));
  const guard = new RolloutGuard(
    VOTERS.map(taskOf),
    undefined,
    {} as VerdictTracker,
    probe,
    deploys,
  );
  return { guard, asked };
}

it("asks a daemon once for checks that overlap", () => {
  const { guard, asked } = guarded();
  void guard.checkFleet();
  void guard.probe(VOTERS, "daemon");
  expect(asked).toEqual(VOTERS);
});

it("does not take a probe from before a host's restart for one after it", () => {
  const { guard, asked } = guarded();
  guard.beginTurn(taskOf("h2"));
  void guard.probe(["h1", "h2"], "daemon");
  guard.endTurn(taskOf("h2"), true);
  void guard.probe(["h1", "h2"], "daemon");
  expect(asked).toEqual(["h1", "h2", "h2"]);
});

it("asks three voters about a rollback, and spares one that is restarting", () => {
  const { guard, asked } = guarded();
  guard.beginTurn(taskOf("h2"));
  void guard.checkFleet();
  expect(asked).toEqual(["h1", "h3", "h4"]);
});
