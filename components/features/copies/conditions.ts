/** Defines the conditions that runs and status report for copies and the standby. */

import { condition } from "../../fleet/conditions/catalogue";
import { byHand } from "../../fleet/conditions/step";
import { LOSS_REMEDY } from "./loss";
import { DELETION_REMEDY } from "./standbyCopy";

export const DATA_LOST = condition({
  code: "data-lost",
  light: "red",
  text: "The leader has lost its data.",
  remedy: LOSS_REMEDY,
  step: ({ command }) => ({
    ...byHand(
      "Bring the leader's data back, or make the standby the leader (docs/operate/standby.md#a-leader-that-has-lost-its-data)",
    ),
    or: [{ advice: "go on without that data", command: command("leader", "--accept-loss") }],
  }),
});

export const LARGE_DELETION = condition({
  code: "large-deletion",
  light: "yellow",
  alert: "LargeDeletion",
  text: "Many or irreplaceable files have vanished from the leader.",
  remedy: DELETION_REMEDY,
  step: ({ command }) => ({
    ...byHand(
      "Bring the vanished files back to the leader (docs/operate/standby.md#files-that-the-leader-no-longer-has)",
    ),
    urgency: "leader",
    or: [
      { advice: "let the standby's copies expire", command: command("leader", "--accept-loss") },
    ],
  }),
});

export const STANDBY_STALE = condition({
  code: "standby-stale",
  light: "yellow",
  alert: "StandbyCopyStale",
  text: "The standby's copy is too old for a failover.",
  remedy: "docs/operate/standby.md#when-the-copy-is-stale has the remedy for each cause",
});

export const STANDBY_BEHIND = condition({
  code: "standby-behind",
  light: "yellow",
  alert: "StandbyFileBehind",
  text: "The standby lacks a file's newest version.",
  remedy:
    "a restore would lack the leader's version; see docs/troubleshoot/messages.md#when-a-copy-fails",
});

export const COPY_FAILS = condition({
  code: "copy-fails",
  light: "yellow",
  alert: "CopyFails",
  text: "A copy of files keeps failing. Runs turn yellow after an hour.",
  remedy: "docs/troubleshoot/messages.md#when-a-copy-fails has the remedy for each error",
});
