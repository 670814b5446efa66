import { settingsOf } from "../../components/host/carried";
import { sha256 } from "../../components/host/digest";
import { type Facts, NOTHING_FOUND } from "../../components/host/facts";
import { VENV_PYTHON } from "../../components/host/names";
import { startDigest } from "../../components/host/restart";
import { type ActivatePresent, type PreparePresent } from "../../components/host/spec";
import { SOUND_HOST } from "./soundHost";

/** Facts of a host that matches both specs. */
export function factsInOrder(
  prepare: PreparePresent,
  activate: ActivatePresent,
  changes: Partial<Facts> = {},
): Facts {
  const service = { digest: sha256(activate.release.service), mode: "0644", owner: "root" };
  const files = [...prepare.files, ...activate.release.files, { path: "service", ...service }];
  return {
    ...SOUND_HOST,
    ...NOTHING_FOUND,
    node: prepare.node,
    ...(prepare.stack !== undefined && { stack: prepare.stack }),
    runner: VENV_PYTHON,
    installedAgent: "0123456789abcdef",
    release: {
      current: activate.digest,
      good: activate.digest,
      kept: [activate.digest],
      intact: true,
      requires: null,
      runs: true,
      starts: startDigest(activate.release),
      settings: [...settingsOf(activate.release)],
      secretFiles: Object.keys(activate.release.secrets).sort(),
      altered: [],
      text: null,
    },
    files: Object.fromEntries(
      files.map(({ path, digest, mode, owner }) => [path, { kind: "file", digest, mode, owner }]),
    ),
    service: {
      manager: "systemd",
      state: "running",
      enabled: true,
      pid: 7,
      startedAt: 1,
      restarts: 0,
      detail: "active (running)",
      boot: "/etc/systemd/system/ringrift-p2p-node.service",
      alterations: [],
      stale: false,
    },
    port: [{ pid: 7, ours: true, name: "pid 7 (python p2p_orchestrator.py)" }],
    health: {
      status: 200,
      nodeId: prepare.node,
      healthy: true,
      role: "follower",
      leaderId: null,
      activePeers: 1,
      uptimeSeconds: 50,
      error: null,
    },
    status: {
      nodeId: prepare.node,
      role: "follower",
      leaderId: null,
      version: "unknown",
      alivePeers: 1,
      voters: [],
      votersAlive: 1,
      alive: [],
      heard: {},
      error: null,
    },
    traces: ["/opt/ringrift-p2p"],
    error: null,
    ...changes,
  };
}
