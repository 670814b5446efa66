"""
A restart of the daemon ends its jobs. This finds the jobs that run on this host, and delays a
restart while one is training.
Example: w1 still trains after `drainSeconds`. `may_restart` defers it, and it keeps its release.
Rules: components/fleet/rollout/README.md

Jobs are found in the process table. The daemon's own counts are only a hint: they are cached,
include every process that has `train_` in its command line, and miss a training from the queue. An
evaluation has no process, and is known only by its claim.
"""

from __future__ import annotations

import os
import time

from agent import state
from agent.daemon import health
from agent.jobs import claims, drain, pending_record
from agent.journal import Failed, Run, say
from agent.machine import inspection
from agent.network import forwarder_status
from agent.system import descent

# Importing `typing` would slow down every status query.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, TypedDict

    class Times(TypedDict):
        startedAt: str
        ageSeconds: int

    class Job(Times):
        pid: int
        kind: str | None
        program: str
        accounted: bool
        endsWithDaemon: bool
        workers: list[int]  # These are the descendants of a training, which ending it has to end.


DAEMON = "p2p_orchestrator"
DRAIN_OWNER = "restart"
MAX_JOBS, MAX_WORKERS = 64, 512

POLL_SECONDS = 1
# After training, the daemon gets time to upload the model and to report it to the leader.
REPORT_SECONDS = 15
MAX_REPORT_SECONDS = 90
TRANSFER_PROGRAMS = ("aws", "rsync")

SELFPLAY_WORDS = ("selfplay", "self_play", "play_game")
TRAINING_PROGRAMS = ("train", "run_nn_training_baseline", "run_gpu_cmaes")
# These words mean training only in the daemon's descendants; users' endless loops have them too.
TRAINING_WORDS = ("train", "cmaes", "jsonl_to_npz")
OTHER_WORDS = ("gauntlet", "tournament", "export_replay", "improvement_eval", "parity_validation")


def programs_of(argv: list[str]) -> list[str]:
    """Returns only the scripts and modules of a Python command, as arguments may hold secrets."""
    if not os.path.basename(argv[0]).lower().startswith("python"):
        return []
    names = [
        os.path.basename(word)
        for before, word in zip(argv, argv[1:])
        if before == "-m" or word.endswith(".py") or word.startswith(("app.", "scripts."))
    ]
    return [name for name in names if name.replace(".", "_").replace("-", "_").isidentifier()]


def stem_of(program: str) -> str:
    """Returns a program's bare name: `train` for both `train.py` and `app.training.train`."""
    return (program[:-3] if program.endswith(".py") else program).rpartition(".")[2]


def kind_of(program: str, under_daemon: bool) -> str | None:
    stem = stem_of(program)
    if stem in TRAINING_PROGRAMS or stem.startswith("train_"):
        return "training"
    if any(word in stem for word in SELFPLAY_WORDS):
        return "selfplay"
    if any(word in stem for word in OTHER_WORDS):
        return "other"
    if under_daemon and any(word in stem for word in TRAINING_WORDS):
        return "training"
    return None


def ancestors_of(pid: int) -> list[int]:
    """Returns the ancestors of a process, beginning with its parent."""
    found: list[int] = []
    parent = inspection.stat_of(pid)[0]
    while parent and parent not in found:
        found.append(parent)
        parent = inspection.stat_of(parent)[0]
    return found


def is_in_container(pid: int) -> bool:
    """Tells whether a process is in a container on this host, which has its own daemon or none."""
    try:
        return os.readlink(f"/proc/{pid}/ns/pid") != os.readlink("/proc/self/ns/pid")
    except OSError:
        return False


def daemons_among(programs: dict[int, list[str]]) -> set[int]:
    """Returns the process IDs of all daemons, including those that p2p-fleet did not start."""
    return {pid for pid, names in programs.items() if DAEMON in map(stem_of, names)}


def times_of(started: float) -> Times:
    return {
        "startedAt": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(started)),
        "ageSeconds": max(0, int(time.time() - started)),
    }


def job_of(pid: int, names: list[str], daemons: set[int]) -> Job | None:
    if not any(kind_of(name, True) for name in names) or is_in_container(pid):
        return None
    # A user-defined service is not a job: it never ends, so a restart cannot wait for it.
    if inspection.is_team_process(pid):
        return None
    ancestors, started = ancestors_of(pid), inspection.stat_of(pid)[1]
    under_daemon = not daemons.isdisjoint(ancestors)
    program = next((name for name in names if kind_of(name, under_daemon)), None)
    if program is None or started is None:
        return None
    return {
        "pid": pid,
        "kind": kind_of(program, under_daemon),
        "program": program[:80],
        **times_of(started),
        "accounted": under_daemon,
        # At its start, the daemon kills jobs whose parent is process 1.
        "endsWithDaemon": under_daemon or ancestors[:1] == [1] or bool(descent.daemon_of(pid)),
        "workers": [],
    }


def descendants_of(pid: int, parents: dict[int, int | None]) -> list[int]:
    family = [pid]
    for member in family:
        family += [child for child in parents if parents[child] == member and child != pid]
    return family[1:]


def fact() -> list[Job]:
    """Lists the running jobs without their workers: training first, then by start time."""
    programs = {pid: programs_of(argv) for pid, argv in inspection.processes()}
    daemons = daemons_among(programs)
    found = (job_of(pid, names, daemons) for pid, names in programs.items())
    jobs = {job["pid"]: job for job in found if job}

    def is_worker(job: Job) -> bool:
        parent = jobs.get(inspection.stat_of(job["pid"])[0])
        return parent is not None and parent["kind"] == job["kind"]

    main_jobs = [job for job in jobs.values() if not is_worker(job)]
    trainings = [job for job in main_jobs if job["kind"] == "training"]
    parents = {pid: inspection.stat_of(pid)[0] for pid in programs} if trainings else {}
    for job in trainings:
        job["workers"] = descendants_of(job["pid"], parents)[:MAX_WORKERS]
    main_jobs.sort(key=lambda job: (job["kind"] != "training", job["startedAt"], job["pid"]))
    return main_jobs[:MAX_JOBS]


def training() -> list[Job]:
    """Returns the training jobs that a restart of the daemon would kill."""
    return [job for job in fact() if job["kind"] == "training" and job["endsWithDaemon"]]


def find_daemon() -> tuple[float, int] | None:
    """Returns the start time and the ID of the daemon's main process, if one runs."""
    daemons = daemons_among({pid: programs_of(argv) for pid, argv in inspection.processes()})
    starts = [(inspection.stat_of(pid)[1], pid) for pid in daemons if not is_in_container(pid)]
    return min((one for one in starts if one[0] is not None), default=None)


def claim_in_progress(open_claims: list[claims.Claim]) -> claims.Claim | None:
    daemon = find_daemon() if open_claims else None
    return claims.in_progress(open_claims, daemon[0]) if daemon else None


def claimed_job() -> claims.Claim | None:
    """Returns the evaluation that runs, or a training that is still fetching or uploading files."""
    claim = claim_in_progress(claims.read())
    if claim is None or claim["kind"] == "evaluation":
        return claim
    is_new = time.time() - claim["beganAt"] < claims.FETCH_SECONDS
    return claim if is_new or is_transferring() else None


def as_job(claim: claims.Claim) -> Job:
    return {
        "pid": (find_daemon() or (0, 0))[1],
        "kind": claim["kind"],
        "program": claim["workId"],
        **times_of(claim["beganAt"]),
        "accounted": True,
        "endsWithDaemon": True,
        "workers": [],
    }


def with_evaluation() -> list[Job]:
    """Lists all jobs of this host, for status, `fleet why`, the metrics and the rollout."""
    claim = claim_in_progress(claims.recorded())
    evaluations = [as_job(claim)] if claim and claim["kind"] == "evaluation" else []
    return [*evaluations, *fact()][:MAX_JOBS]


def long_jobs(spec: dict[str, Any]) -> list[Job]:
    """Returns the jobs that defer a restart: training, and with `keepsClaims` any claimed job."""
    claim = claimed_job() if spec.get("keepsClaims") else None
    return training() or ([as_job(claim)] if claim else [])


def is_transferring() -> bool:
    """Tells whether a child of the daemon is copying files."""
    commands = dict(inspection.processes())
    daemons = daemons_among({pid: programs_of(argv) for pid, argv in commands.items()})
    return any(
        inspection.stat_of(pid)[0] in daemons
        for pid, argv in commands.items()
        if any(os.path.basename(word) in TRANSFER_PROGRAMS for word in argv[:2])
    )


def reports_training(spec: dict[str, Any]) -> bool:
    """Tells whether `/health` reports training. Its count lags behind the end of the process."""
    where = spec.get("health")
    body = health.get(where["address"], where["port"], "/health", 2)[1] if where else None
    return bool(health.whole((body or {}).get("training_jobs")))


def was_just_deferred() -> bool:
    """
    Tells whether a restart was deferred a moment ago. `pulumi up` waits by calling the agent
    repeatedly, so training may have ended between two calls, with its upload still to come.
    """
    since = time.time() - float(state.load().get("deferredAt") or 0)
    return 0 <= since < REPORT_SECONDS


def wait_for_jobs(spec: dict[str, Any]) -> list[Job]:
    """Waits for long jobs and their uploads. Returns those still running after `drainSeconds`."""
    seconds = spec.get("drainSeconds") or 0
    last_seen = last_busy = began = time.monotonic()
    while True:
        jobs, now = long_jobs(spec), time.monotonic()
        if jobs:
            if now - began >= seconds:
                return jobs
            last_seen = last_busy = now
        elif now - last_seen >= MAX_REPORT_SECONDS:
            return []
        elif is_transferring():
            last_busy = now
        elif now - last_busy >= REPORT_SECONDS:
            return []
        time.sleep(POLL_SECONDS)


def stop_claims() -> None:
    """Keeps the daemon from claiming new jobs, which it does even while it shuts down."""
    if not forwarder_status.is_installed():
        return
    try:
        drain.begin(DRAIN_OWNER)
    except (OSError, Failed) as error:
        # Continue anyway: the disk may be full, and the restart may be what frees it.
        say("the node could not be drained:", error)


def may_restart(run: Run, spec: dict[str, Any], service: object = None) -> bool:
    """
    Blocks new jobs, and waits up to `drainSeconds` for training to end. Returns False, with the
    outcome "deferred", if training continues. Call this before stopping or starting the daemon, and
    call `restarted` afterwards. `service` is ignored, because any daemon's training counts.
    """
    stop_claims()
    if spec.get("endJobs"):
        for job in training():
            run.note(f"ended training on request: {job['program']}, started {job['startedAt']}")
        return True
    if not (long_jobs(spec) or was_just_deferred() or reports_training(spec)):
        return True
    say("waiting for training")
    jobs = wait_for_jobs(spec)
    if not jobs:
        return True
    if run.phase == "activate" and spec.get("keepsClaims") and not pending_record.load():
        # At its end, the run arms a switch or ends this drain. A switch decides on its own drain.
        drain.renew_lease()
    drain.end(DRAIN_OWNER)
    state.update(deferredAt=time.time())
    run.outcome, run.more["job"] = "deferred", jobs[0]["kind"]
    run.note(f"{jobs[0]['kind']} runs: {jobs[0]['program']}, started {jobs[0]['startedAt']}")
    return False


def restarted() -> None:
    """Lets the daemon claim jobs again, unless an operator has also drained the node."""
    drain.end(DRAIN_OWNER)
