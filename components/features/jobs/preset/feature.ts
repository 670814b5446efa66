/** Keeps `p2p:ringrift` from starting a training loop beside the team's own, and says what hand-written entries lack. */

import * as pulumi from "@pulumi/pulumi";
import { condition } from "../../../fleet/conditions/catalogue";
import { type Notice, notice, nextNotice } from "../../../fleet/conditions/notice";
import { change, fixThenUp } from "../../../fleet/conditions/step";
import { commandLine } from "../../../fleet/next/commandLine";
import { type Feature, type FeatureRun } from "../../../fleet/run/hooks";
import { type HostPart } from "../../../host/spec";
import { LOOP_NAME } from "../../../ringrift/loop";
import { describeLongTrainings } from "./longTrainings";
import { type SecondLoop, secondLoop, suppliesLoop } from "./secondLoop";

const SECOND_LOOP = condition({
  code: "second-loop",
  light: "yellow",
  text: "Your own training loop runs on the leader.",
  remedy: "stop and disable it, or set p2p:ringrift.loop to false",
  step: () =>
    fixThenUp("Stop and disable your own training loop, or set p2p:ringrift to {loop: false}"),
});

export const presetFeature: Feature = ({ config }): Promise<FeatureRun> => {
  if (config.state !== "present") return Promise.resolve({});
  let second: SecondLoop | undefined;
  let tooLong: string | undefined;
  return Promise.resolve({
    revise(seen) {
      tooLong = describeLongTrainings(config, seen);
      second = suppliesLoop(config.presetOrigins) ? secondLoop(seen) : undefined;
      return second?.isHeld === true;
    },
    extend(options) {
      const { parts } = options;
      if (!second?.isHeld || !parts) return options;
      return { ...options, parts: (host, machine) => parts(host, machine).map(withoutLoop) };
    },
    notices: (): Notice[] => [
      ...(second ? [{ ...notice(SECOND_LOOP, second.reason), short: second.fact }] : []),
      ...(second?.ending ? [endingStep(second.ending)] : []),
      ...(tooLong ? [{ light: "green", reason: tooLong } as const] : []),
    ],
  });
};

/** Offers the command that ends the team's loop. It is the recap's next step, which is not wrapped and can be pasted. */
function endingStep({ host, commands }: NonNullable<SecondLoop["ending"]>): Notice {
  const command = commandLine({ stack: pulumi.getStack() }, "ssh", host, commands);
  const step = change("To end your own training loop", command);
  return nextNotice({
    ...step,
    urgency: "host",
    isDecisive: undefined,
    covers: { codes: [SECOND_LOOP.code] },
    or: [{ advice: "keep it, and set p2p:ringrift to {loop: false}" }],
  });
}

function withoutLoop(part: HostPart): HostPart {
  const teamServices = part.teamServices?.filter(({ name }) => name !== LOOP_NAME);
  return teamServices ? { ...part, teamServices } : part;
}
