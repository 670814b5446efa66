/** A feature gets only the runs of its `needs`. Without one, it would take that feature for switched off. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { FEATURES } from "../../../components/program/features";

const folder = join(__dirname, "../../../components");
const sources = readdirSync(folder, { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".ts"))
  .map((file) => readFileSync(join(folder, file), "utf8"));

const featuresIn = (source: string) =>
  FEATURES.filter(({ name }) => source.includes(`export const ${name}:`));

/** Maps each function that looks for a run among others to the feature that starts this run. */
const READERS = {
  accessTokenOf: "tunnelsFeature",
  holdOnFolder: "withdrawnFeature",
  identityOf: "identityFeature",
  isChangeHeld: "membershipFeature",
  missingUrlsOf: "tunnelsFeature",
  revocationsIn: "membershipFeature",
  standbyChoiceOf: "standbyFeature",
};

function neededBy(source: string): string[] {
  const calls = Object.entries(READERS).filter(([reader]) =>
    new RegExp(`(?<!function )\\b${reader}\\(`).test(source),
  );
  const withExpiries = sources.filter(
    (other) => other !== source && /^ {4}expiries\b/m.test(other),
  );
  return [
    ...calls.map(([, feature]) => feature),
    ...(source.includes("instanceof Pass") ? ["repairFeature"] : []),
    ...(source.includes("whyDistrusted(") ? ["releaseChecksFeature"] : []),
    ...(source.includes("feature.expiries") ? withExpiries : [])
      .flatMap(featuresIn)
      .map(({ name }) => name),
  ];
}

it("knows every function that takes the runs of other features", () => {
  const taking = /(?<=export (?:async )?(?:function|const) )\w+(?=[ =]*\([^)]*FeatureRun\[\])/g;
  expect(sources.flatMap((source) => source.match(taking) ?? []).sort()).toEqual(
    Object.keys(READERS).sort(),
  );
});

it.each(FEATURES.map((feature) => [feature.name, feature] as const))(
  "the file of %s declares the needs that it uses",
  (_, feature) => {
    const source = sources.find((one) => featuresIn(one).includes(feature)) ?? "";
    const declared = featuresIn(source).flatMap(({ needs = [] }) => needs.map(({ name }) => name));
    expect(source).not.toBe("");
    expect(new Set(declared)).toEqual(new Set(neededBy(source)));
  },
);
