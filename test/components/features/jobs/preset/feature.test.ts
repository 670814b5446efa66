import { presetFeature } from "../../../../../components/features/jobs/preset/feature";
import { servicesFeature } from "../../../../../components/features/services/feature";
import { type GoalOptions } from "../../../../../components/fleet/run/goals";
import { Features, type RunStart } from "../../../../../components/fleet/run/hooks";
import { type Facts } from "../../../../../components/host/facts";
import { RINGRIFT_SERVICES } from "../../../../../components/ringrift/loop";
import { planOf } from "../../../host/plans";
import { settingsOf } from "./read";

const LEADER = planOf({ name: "h1", coordinator: true });
const THEIRS = { ownLoops: [{ kind: "unit", id: "loop.service", variables: {} }] };
const OURS = { teamServices: { "training-loop": { wanted: true } } };
const OTHER = { other: { command: "a", hosts: "all" } };

/** Returns the leader's services and the notices of a run that finds these facts. */
async function run(values: Record<string, unknown>, facts: Record<string, object | undefined>) {
  const start = { config: settingsOf(values), plan: { hosts: new Map([["h1", LEADER]]) } };
  const features = await Features.begin(
    [servicesFeature, presetFeature],
    start as unknown as RunStart,
  );
  const options = () => features.extend(features.forHosts() as unknown as GoalOptions);
  const before = options();
  const isRevised = features.revise(new Map(Object.entries(facts as Record<string, Facts>)));
  const parts = (isRevised ? options() : before).parts?.(LEADER, undefined) ?? [];
  return {
    services: parts.flatMap(({ teamServices = [] }) => teamServices.map(({ name }) => name)),
    notices: features.notices().map(({ light, reason }) => `${light}: ${reason}`),
  };
}

it("starts the loop in a fleet without another one", async () => {
  const found = await run({ ringrift: true }, { h1: { ownLoops: [] }, h2: undefined });
  expect(found).toEqual({ services: ["training-loop"], notices: [] });
});

it.each(["h1", "h2"])("holds only the loop back while %s has the team's own", async (host) => {
  expect(await run({ ringrift: true, services: OTHER }, { h1: {}, [host]: THEIRS })).toEqual({
    services: ["other"],
    notices: [expect.stringMatching(`^yellow: .* is not started, .* on ${host}: `)],
  });
});

it("does not stop a loop that runs already", async () => {
  expect(await run({ ringrift: true }, { h1: OURS, h2: THEIRS })).toEqual({
    services: ["training-loop"],
    notices: [expect.stringMatching(/^yellow: .* runs beside a loop of your own on h2/)],
  });
});

it("has nothing against the team's loop with loop: false", async () => {
  const found = await run({ ringrift: { loop: false } }, { h2: THEIRS });
  expect(found).toEqual({ services: [], notices: [] });
});

it("leaves a written loop as it is", async () => {
  expect(await run({ services: RINGRIFT_SERVICES }, { h1: {}, h2: THEIRS })).toEqual({
    services: ["training-loop"],
    notices: [],
  });
});
