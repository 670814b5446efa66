/** The settings of all features as one shape. */

import { FEATURES } from "../../../program/features";

/** `A & B` for `A | B`. */
type Joined<Union> = (Union extends unknown ? (one: Union) => void : never) extends (
  all: infer All,
) => void
  ? All
  : never;

export const FEATURE_SETTINGS = Object.assign({}, ...Object.values(FEATURES)) as Joined<
  (typeof FEATURES)[keyof typeof FEATURES]
>;
