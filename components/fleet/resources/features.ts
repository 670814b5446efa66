/** Loads what the features of components/program/features.ts add to a run. */

import { basename } from "node:path";
import { FEATURES } from "../../program/features";
import { type Feature } from "./feature";

export function loadFeatures(): Feature[] {
  return Object.keys(FEATURES).map((folder) => {
    // The bundler takes every file that this pattern matches.
    // eslint-disable-next-line @typescript-eslint/no-require-imports
    const exported = require(`../../${folder}/resources/feature.ts`) as Record<string, Feature>;
    const name = `${basename(folder)}Feature`;
    const feature = exported[name];
    if (!feature) throw new Error(`components/${folder}/resources/feature.ts exports no ${name}`);
    return feature;
  });
}
