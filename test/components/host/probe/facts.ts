import { factsRequest } from "../../../../components/host/compare";
import { type Facts, NOTHING_FOUND } from "../../../../components/host/facts";
import { renderAbsent } from "../../../../components/host/render";
import { type FactsRequest } from "../../../../components/host/spec";
import { SOUND_HOST } from "../../../../lab/simulation/soundHost";

const nothing = renderAbsent("gpu-1");
export const REQUEST: FactsRequest = factsRequest(nothing, nothing, null);

/** Response of a healthy host. */
export const FACTS: Facts = { ...SOUND_HOST, ...NOTHING_FOUND, node: "gpu-1", error: null };
