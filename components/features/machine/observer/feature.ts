/** `p2p:observer` switches the recording of stalls and memory shortages (payload/agent/observer/). */

import { type Feature } from "../../../fleet/run/hooks";
import { EMPTY_PART, plain } from "../../../host/hostPart";
import { BASE, MANAGED } from "../../../host/names";

/** The switch is a file, so that a change restarts no daemon. Its folder gets the same owner, who writes the records. */
export const observerFeature: Feature = ({ config }) => {
  const text = `${MANAGED}\n${config.observer ? "on" : "off"}\n`;
  return Promise.resolve({
    part: ({ connection }) => ({
      ...EMPTY_PART,
      files: [plain(`${BASE}/observer/switch`, text, connection.user)],
    }),
  });
};
