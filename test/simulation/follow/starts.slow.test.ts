/** Follows the screens from a waiting merge, from a colleague's trial, and from a checkout that has not pulled. */

import "./standIns";
import { FROM_STARTS } from "./scenarios/starts";
import { simulate } from "./simulate";

it.each(FROM_STARTS.map((one) => [one.title, one] as const))("%s", (_, one) => simulate(one));
