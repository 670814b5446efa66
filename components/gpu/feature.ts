/** A run is yellow while a GPU is not usable. The host is still deployed: no change of ours would repair it. */

import { hostList } from "../fleet/report/hostList";
import { type Feature } from "../fleet/resources/feature";
import { gpuNotes, GPU_REMEDY } from "../host/facts/gpu";
import { condition } from "../fleet/conditions/catalogue";
import { notice } from "../fleet/report/notice";

const GPU_FAILS = condition({
  code: "gpu-fails",
  light: "yellow",
  alert: "GpuUnavailable",
  text: "A GPU is missing or broken.",
  remedy: GPU_REMEDY,
});

const SHOWN_HOSTS = 6;

export const gpuFeature: Feature = () => {
  let failing: string[] = [];
  return Promise.resolve({
    publish: (seen) => {
      failing = [...seen].flatMap(([name, facts]) => gpuNotes(facts?.gpu).map(() => name));
      return Promise.resolve();
    },
    notices: () =>
      failing.length === 0
        ? []
        : [notice(GPU_FAILS, `GPU check failed on ${hostList(failing, SHOWN_HOSTS)}`)],
  });
};
