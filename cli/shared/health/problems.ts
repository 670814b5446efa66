/** Has the remedy for each kind of problem that `fleet status --strict` fails for. */

import * as ofCopies from "../../../components/features/copies/conditions";
import { STORAGE_FAILS } from "../../../components/fleet/conditions/storage";
import * as ofWork from "../../../components/fleet/work/conditions";
import { type Problem } from "../../../components/fleet/work/types";

const PROBLEMS = [...Object.values(ofCopies), ...Object.values(ofWork), STORAGE_FAILS];

/** A problem's kind is the code of its condition, and the types refuse a kind that has none. */
export const REMEDIES: Readonly<Record<Problem["kind"], string>> = Object.fromEntries(
  PROBLEMS.map(({ code, remedy }) => [code, remedy]),
) as Record<(typeof PROBLEMS)[number]["code"], string>;
