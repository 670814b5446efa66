/** Has the conditions for which a healthy node gets no jobs, which status and `fleet why` explain. */

import { CAP_PERCENT, CLEAN_UP_PERCENT } from "../../ringrift/cleanUp";
import { condition } from "../conditions/catalogue";

export const OBSTACLES = {
  disk: condition({
    code: "disk",
    light: "green",
    alert: "NodeGetsNoWork",
    text: "The disk is over the daemon's limit, so the node gets no jobs.",
    remedy: `delete old games and checkpoints, or raise RINGRIFT_P2P_DISK_WARNING_THRESHOLD in p2p:env to at most ${CAP_PERCENT} (the daemon deletes games from ${CLEAN_UP_PERCENT} %)`,
  }),
  memory: condition({
    code: "memory",
    light: "green",
    alert: "NodeGetsNoWork",
    text: "The memory is over the daemon's limit, so the node gets no jobs.",
    remedy: "end what holds the memory; the daemon accepts no limit above 75 %",
  }),
  "memory-installed": condition({
    code: "memory-installed",
    light: "green",
    text: "The node has too little memory for selfplay.",
    remedy:
      "lower RINGRIFT_P2P_MIN_MEMORY_GB in p2p:env, or set selfplay_enabled and training_enabled to false for the host",
  }),
  "cut-off": condition({
    code: "cut-off",
    light: "green",
    alert: "CutOff",
    text: "No path leads to the node.",
    remedy: "read why its paths fail",
  }),
  "old-leader": condition({
    code: "old-leader",
    light: "green",
    text: "The daemon still follows a former leader.",
    remedy: "a daemon learns of a move within minutes; if it does not, restart it",
  }),
  role: condition({
    code: "role",
    light: "green",
    text: "The node's role gets no jobs.",
    remedy: "to let it work, give it another role in the inventory",
  }),
  queue: condition({
    code: "queue",
    light: "green",
    text: "The leader's queue does not know the node.",
    remedy: "after an up with this host, restart the leader",
  }),
  drained: condition({
    code: "drained",
    light: "green",
    text: "You have drained the node.",
    remedy: "let it take work again with fleet drain HOST --end",
  }),
};
