/** Adds the team's services to a release: their units, and the runner that these start. Pure. */

import { shortDigest } from "./digest";
import { plain } from "./hostPart";
import { BASE, VENV_PYTHON } from "./names";
import { onePythonFile } from "./onePythonFile";
import { renderSupport, withUnitLines } from "./renderService";
import { installedName } from "./serviceNames";
import { type Release, type ReleasedService, type TeamService } from "./spec";
import { unitLines } from "./unitLimits";

const RUNNER = `${BASE}/service-runner.py`;

export const runnerProgram = onePythonFile("The runner of the team's services", "services.runner");

export function withServices(release: Release, services: readonly TeamService[]): Release {
  if (services.length === 0) return release;
  return {
    ...release,
    files: [...release.files, plain(RUNNER, runnerProgram(), "root")],
    services: services.map((service) => renderTeamService(service, release)),
  };
}

function renderTeamService(service: TeamService, release: Release): ReleasedService {
  const { name, program, memory, startSeconds } = service;
  const { manager, user } = release;
  const runner = {
    name: installedName(name),
    argv: [VENV_PYTHON, "-IB", RUNNER],
    environment: {},
    user,
    tools: [],
    files: [],
    secrets: {},
    ready: null,
    readySeconds: startSeconds,
    cutsOff: false,
  };
  const rendered = renderSupport(manager, runner, { tools: [], files: [] });
  const limits = unitLines({ memory, processes: null });
  return {
    ...rendered,
    service: withUnitLines(afterDaemon(rendered.service), limits),
    digest: serviceDigest(program, release),
    program,
  };
}

/** Returns a digest of what restarts a service. A new commit is among the daemon's variables. */
export function serviceDigest(
  program: ReleasedService["program"],
  { user, secrets, launch: { workingDirectory, environment } }: Release,
): string {
  return shortDigest({ program, user, workingDirectory, environment, secrets });
}

/** Rewrites a support service's unit or program, which starts before the daemon, so that it starts after it. */
function afterDaemon(unit: string): string {
  return unit.replace(/^Before=/m, "After=").replace(/^;.*\npriority=\d+$/m, "priority=1000");
}
