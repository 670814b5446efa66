"""
Everything that a probe reports. It runs from memory, only reads, and leaves no files. The modules above are loaded for every
probe, so modules of the standard library that only changes need are imported where they are used.
"""
import os, sys, time
from agent import state
from agent.copies import transfers
from agent.daemon import doubled, health, stale_keys
from agent.facts import checks, code_faults, cpu_quota, hangs, installation, installed, listed_nodes, observed, programs, storage, unmanaged, work, workload
from agent.firewall import firewall
from agent.git import git_command, git_damage
from agent.guards import guards
from agent.jobs import claims, drain, ended_jobs, pending_record as pending_switch, running_jobs
from agent.journal import now
from agent.machine import gpu, host_keys, inspection, machine, written_by
from agent.macos import IS_MAC
from agent.network import forwarder_status, ports
from agent.paths import BASE, LOG_DIR, MARK, PYTHON, SERVICE, START_SCRIPTS, UNIT
from agent.python import root_python, runtime, venv
from agent.release import history, prepared, provider_access, release, versions
from agent.services import handover, linger, program_text, proxy_services, service_systemd, services, support, team_services
from agent.services.service_own import OPEN
from agent.system import contents, files, needrestart, stage, tools
from agent.system.packages import which
from agent.tailnet import tailnet
from agent.takeover import competitors, holdings, old_environment, old_loops, old_processes, succession
from agent.upkeep import built_on, upkeep

# One file for each table of iptables' `recent` match, with which `ufw limit` counts connections.
RECENT_TABLES = "/proc/net/xt_recent"
# The installer manages none of these on a Mac.
ONLY_ON_LINUX = ("firewall", "hostKeys", "needrestart", "ownTailscaled", "proxy", "tailnet", "tailnetFolder")


def guarded(facts, name, look):
    """Runs one check, so that its failure does not hide the results of others."""
    if IS_MAC and name in ONLY_ON_LINUX:
        return
    try:
        facts[name] = look()
    except Exception as error:
        facts["error"] = ("%s: %s: %s" % (name, type(error).__name__, error))[:500]


def python():
    """The system's interpreter, which is the one that runs this."""
    return {"path": which("python3") or sys.executable, "version": "%d.%d.%d" % sys.version_info[:3]}


def up(facts):
    health, status = facts["health"], facts["status"]
    return bool(health and status and facts["node"] == health["nodeId"] == status["nodeId"])


def imports(facts, request):
    """Packages that the daemon's interpreter can import: our venv's, or the plan's where we have no venv yet."""
    facts["runner"] = PYTHON if os.path.exists(PYTHON) else venv.resolve(request["interpreter"])
    # Where there is no venv of ours yet, `prepare` makes one and imports them there. Where the plan has named the wrong manager, the
    # controller asks again with the right one.
    is_enough = up(facts) or facts["runner"] != PYTHON or not services.fits(request["manager"], facts["init"])
    if facts["runner"]:
        facts["missing"] = venv.missing(facts["runner"], request["imports"], request["user"], "find" if is_enough else "import")


def listening(listeners):
    """A path forwarder has an address in 127.64.0.0/10 for each node, so one of those stands for all on its port."""
    found = {}
    for address, port, _ in sorted(listeners):
        is_node = address.startswith("127.") and 64 <= int(address.split(".")[1]) < 128
        found.setdefault((is_node or address, port), (address, port))
    return sorted(found.values(), key=lambda one: (one[0].startswith("127."), one))


def traces(node):
    """What has to be removed when the host leaves."""
    places = [BASE, LOG_DIR, UNIT] + program_text.logs() + list(state.load()["originals"])
    program = services.Supervisord().path
    if program:
        places.append(program)
    found = [path for path in places if os.path.lexists(path)]
    found += [path for path in ("/etc/ringrift/node.conf",) if path not in found and MARK in files.text_of(path)[:200]]
    found += [path for path in START_SCRIPTS if path not in found and OPEN in files.text_of(path)]
    return sorted(set(found + host_keys.traces(node)))


def secret_facts(paths):
    known, facts = state.load()["secrets"], {}
    # Includes services that are no longer wanted and have to be removed.
    for path in sorted(set(paths) | set(known)):
        have = files.look(path)
        if have:
            told = known.get(path, {})
            whole = have["digest"] is not None and told.get("sha256") == have["digest"]
            facts[path] = {"digest": told.get("digest") if whole else None, "mode": have["mode"], "owner": have["owner"]}
    return facts


def wanted_files(request, service):
    looked = {spec["path"]: (contents if spec["staged"] else files).look(spec["path"], spec["digest"]) for spec in request["files"]}
    if service and service.path and request["service"]:
        looked["service"] = service.look(request["service"])
    return {path: fact for path, fact in looked.items() if fact}


def uptime():
    if IS_MAC:
        return time.time() - inspection.stat_of(1)[1]
    return float(files.text_of("/proc/uptime").split()[0])


def service_of(facts: dict, request: dict):
    """The daemon's service; None if the request names no manager, or one that cannot run here."""
    try:
        return services.of(request["manager"], request["startScript"]) if request["manager"] else None
    except Exception as error:
        facts["error"] = str(error)[:500]
        return None


def port_holders(service, request: dict, listeners: list) -> list:
    pids = ports.holders(request["port"], listeners)
    # To another user, the daemon itself is not visible.
    if request.get("user") == files.owner_name(os.geteuid()) and ports.has_unlisted_holder(request["address"], request["port"], listeners):
        pids.append(None)
    return [{"pid": pid, "ours": bool(service.owns(pid) or inspection.is_support_process(pid)), "name": ports.name_of(pid)} for pid in pids]


def ask_daemon(facts: dict, request: dict) -> dict:
    """Adds `oldDaemon`, `status` and `health`, and returns the daemon's whole answers."""
    guarded(facts, "oldDaemon", lambda: old_processes.old_daemon([owner["pid"] for owner in facts["port"] if not owner["ours"]]))
    answers = {}
    # In this order, so that a peer seen since the start never seems older than the process.
    guarded(facts, "status", lambda: health.status_fact(request["address"], request["port"], answers=answers))
    guarded(facts, "health", lambda: health.health_fact(request["address"], request["port"], answers=answers))
    if facts["status"]:
        disks = facts["status"]["disks"]
        facts["status"]["disks"] = {name: disks[name] for name in request.get("disksOf", []) if name in disks}
    return answers


def daemon_only(facts: dict, request: dict) -> dict:
    """Adds only what decides whether a voter has its vote, and whether somebody has rolled back."""
    guarded(facts, "release", lambda: dict(facts["release"], **versions.rollbacks_fact()))
    guarded(facts, "paths", forwarder_status.fact)
    service = service_of(facts, request)
    if service:
        guarded(facts, "service", service.fact)
        guarded(facts, "port", lambda: port_holders(service, request, ports.listeners()))
    if facts["port"]:
        ask_daemon(facts, request)
    return facts


def collect(request, modules, packed):
    uid = os.geteuid()
    # nvidia-smi runs beside the other checks.
    gpus = gpu.Check(request["gpus"]) if request.get("gpus") else None
    facts = {
        "at": now(), "node": request["node"], "agent": request["agent"], "elevated": uid == 0, "user": files.owner_name(uid),
        "hostname": os.uname().nodename, "os": inspection.os_name(), "arch": os.uname().machine, "cores": os.cpu_count() or 0,
        "bootId": "", "uptimeSeconds": 0, "init": "none", "container": False, "tun": False, "python": None, "runner": None,
        "missing": {}, "disk": [], "installedAgent": None, "lastRun": state.load()["lastRun"], "files": {}, "secrets": {},
        "release": {"current": None, "good": None, "kept": [], "intact": True, "requires": None}, "service": None, "port": [], "health": None,
        "status": None, "lastError": None, "source": None, "competitors": [], "oldDaemon": None, "tools": {}, "services": {}, "firewall": None,
        "tailnet": None, "paths": None, "listening": [],
        "traces": [], "hostKeys": None, "needrestart": None, "isCopy": False, "tailnetFolder": None, "refusedWork": [], "unmanaged": [], "error": None,
    }
    guarded(facts, "bootId", machine.boot_id)
    guarded(facts, "uptimeSeconds", uptime)
    guarded(facts, "init", inspection.init)
    guarded(facts, "container", inspection.is_container)
    guarded(facts, "tun", inspection.tun_opens)
    guarded(facts, "python", python)
    if "diskUse" in request:
        from agent.facts import disk_use
        guarded(facts, "diskUse", lambda: disk_use.fact(request["aiServicePath"], request["diskUse"]["paths"], request["diskUse"]["byFiles"]))
        return facts
    if request.get("daemonOnly"):
        return daemon_only(facts, request)
    guarded(facts, "checks", lambda: checks.fact(request.get("check")))
    guarded(facts, "paths", forwarder_status.fact)
    guarded(facts, "writtenBy", written_by.fact)
    guarded(facts, "fleetId", written_by.fleet_id)
    guarded(facts, "stack", written_by.stack)
    if "check" in request:
        return facts
    if "work" in request:
        guarded(facts, "observed", observed.fact)
    folders = storage.Check()
    guarded(facts, "storage", lambda: folders.run(request["aiServicePath"]))
    facts.update(folders.result)
    # Many of the other checks would hang too.
    if folders.has_hang:
        return daemon_only(facts, request)
    guarded(facts, "installedAgent", lambda: request["agent"] if stage.installed(request["agent"], modules, packed) else None)
    guarded(facts, "release", lambda: dict(release.fact(), **versions.fact()))
    listeners = ports.listeners()
    if facts["init"] == "systemd":
        service_systemd.show_ahead([SERVICE, firewall.NAME] + [support.PREFIX + name for name in support.known()])
    service = service_of(facts, request)
    guarded(facts, "files", lambda: wanted_files(request, service))
    guarded(facts, "secrets", lambda: secret_facts(request["secrets"]))
    answers = {}
    if service:
        guarded(facts, "service", service.fact)
        pid = (facts["service"] or {}).get("pid")
        guarded(facts, "release", lambda: dict(facts["release"], runs=release.runs(facts["release"]["current"], pid)))
        guarded(facts, "port", lambda: port_holders(service, request, listeners))
        if facts["service"]:
            guarded(facts, "service", lambda: dict(facts["service"], alterations=(handover.alterations(service, [one["pid"] for one in facts["port"]]) + facts["service"]["alterations"])[:8]))
        if facts["service"] and facts["elevated"]:
            guarded(facts, "service", lambda: dict(facts["service"], edited=release.is_service_edited(service), startedEdited=release.is_started_edited(facts["service"]["startedAt"], service)))
        if facts["port"]:
            answers = ask_daemon(facts, request)
            if gpus:
                guarded(facts, "gpuPercent", lambda: workload.describe(answers, {}, request)["gpuPercent"])
            if "work" in request and (facts["health"] or {}).get("nodeId") == request["node"]:
                guarded(facts, "work", lambda: workload.fact(request, answers, [one["pid"] for one in facts["port"]]))
        # Also of one that runs and does not listen: it may be between two crashes.
        if not (facts["service"] and facts["service"]["state"] == "running" and health.accepts(facts["health"])):
            guarded(facts, "failure", lambda: services.failure(service, facts["service"]))
            facts.update(facts.pop("failure", {}))
        elif facts["health"]["status"] != 200:
            guarded(facts, "lastError", lambda: services.error_while_running(service))
    started = (facts["service"] or {}).get("startedAt")
    if started and (facts["health"] or {}).get("role") == "leader":
        guarded(facts, "refusedWork", lambda: work.refused(request["aiServicePath"], started))
    guarded(facts, "staleKeys", lambda: stale_keys.fact(started, request.get("readAtStart")))
    if started and request.get("newErrors"):
        from agent.logs import new_errors
        guarded(facts, "newErrors", lambda: new_errors.fact(service.manager, started))
    guarded(facts, "unmanaged", lambda: unmanaged.find((facts["status"] or {}).get("alive", []), answers.get("peers")))
    guarded(facts, "listedNodes", lambda: listed_nodes.fact(request, (facts["status"] or {}).get("alive", [])))
    guarded(facts, "tools", tools.facts)
    guarded(facts, "installed", installed.fact)
    guarded(facts, "services", lambda: support.facts(request["manager"] or inspection.init(), request["startScript"], request["services"]))
    guarded(facts, "teamServices", lambda: team_services.facts(request["manager"] or inspection.init(), request["startScript"]))
    guarded(facts, "ownLoops", old_loops.find)
    guarded(facts, "firewall", lambda: firewall.facts(request["manager"], request["startScript"], request["firewall"]))
    try:
        imports(facts, request)
    except Exception as error:
        facts["error"] = "imports: %s" % error
    guarded(facts, "jobs", lambda: dict(runtime.fact(request), linger=linger.fact(request["user"])))
    guarded(facts, "lacksDataGuard", lambda: bool(guards.data_guard.unguarded_venvs()))
    guarded(facts, "killGuard", lambda: guards.kill_guard_fact(started))
    guarded(facts, "lacksPortGuard", lambda: bool(guards.port_guard.unguarded_venvs()))
    guarded(facts, "lacksObserver", lambda: bool(guards.observer.unguarded_venvs()))
    guarded(facts, "lacksRootVenv", lambda: "python" in request and root_python.is_missing(request["python"]))
    guarded(facts, "source", lambda: git_command.commit(request["source"] or request["aiServicePath"], contents.ours(), request["user"]))
    if facts["source"] and "commit" in request and {facts["source"]["commit"], facts["release"].get("goodCommit")} - {None, request["commit"]}:
        from agent.source import obstacles
        guarded(facts, "obstacles", lambda: obstacles.fact(request["source"], request["user"], facts["source"]["commit"], request["commit"]))
        if "daemonPaths" in request:
            from agent.git import daemon_code, git
            checkout = git.at(request["source"], request["user"])
            guarded(facts, "daemonCode", lambda: daemon_code.fact(checkout, facts["release"].get("goodCommit"), request["commit"], request["daemonPaths"], runtime.named_paths(request, checkout.path)))
    if facts["source"] and request.get("wayBack"):
        from agent.source import obstacles
        guarded(facts, "obstacles", lambda: obstacles.of_rollback(facts["source"]["commit"]))
    if request["aiServicePath"] and "faults" in request:
        guarded(facts, "codeFaults", lambda: code_faults.fact(request["aiServicePath"], request["faults"]))
    # Also on a host that is to leave.
    if request.get("tailnet") or state.load()["tailnet"]:
        from agent.facts import ssh_session
        from agent.tailnet import own_tailscaled
        guarded(facts, "tailnet", lambda: tailnet.fact(request["node"]))
        guarded(facts, "ownTailscaled", lambda: own_tailscaled.fact(facts["tailnet"], request.get("tailnetAddress")))
        guarded(facts, "sshSession", ssh_session.fact)
    guarded(facts, "managers", competitors.survey)
    facts.update(facts.pop("managers", {}))
    if request.get("takeover") and not facts["port"]:
        # An old daemon needs about a minute to open its port, and its leader may kill it every five.
        guarded(facts, "oldDaemon", succession.first_daemon)
    if request["aiServicePath"] and facts["elevated"]:
        guarded(facts, "succession", lambda: succession.fact(request["aiServicePath"], request["user"], facts["oldDaemon"]))
        if facts["oldDaemon"] and "python" in request and not facts["release"]["good"]:
            guarded(facts, "oldEnvironment", lambda: old_environment.fact(facts["oldDaemon"]["pid"], request["python"], request["aiServicePath"]))
    if request["aiServicePath"]:
        guarded(facts, "programs", lambda: programs.fact(request, None if facts["release"]["good"] else facts["oldDaemon"]))
    if request.get("takeover"):
        guarded(facts, "holdings", lambda: holdings.fact(request["aiServicePath"], request["user"]))
    if request["aiServicePath"] and facts["elevated"] and ("python" in request or not facts["release"]["good"]):
        from agent.facts import refusals
        guarded(facts, "refusals", lambda: refusals.fact(request, facts))
    guarded(facts, "listening", lambda: [{"address": address, "port": port} for address, port in listening(listeners)])
    guarded(facts, "traces", lambda: traces(request["node"]))
    guarded(facts, "needrestart", needrestart.fact)
    guarded(facts, "history", history.fact)
    guarded(facts, "upkeep", lambda: {"changes": (built_on.changes(facts.get("jobs", {})) + upkeep.changes(facts) + git_damage.changes(request["aiServicePath"], request["user"]))[:32], "enforces": upkeep.enforceable(facts["init"])})
    guarded(facts, "cpuQuota", lambda: cpu_quota.fact((facts["service"] or {}).get("pid")))
    guarded(facts, "hang", hangs.fact)
    guarded(facts, "drain", drain.fact)
    guarded(facts, "runningJobs", running_jobs.with_evaluation)
    guarded(facts, "leftClaims", ended_jobs.left_claims)
    guarded(facts, "hasDrainLease", drain.has_lease)
    guarded(facts, "tracksJobs", claims.are_tracked)
    if facts["elevated"]:
        guarded(facts, "pendingSwitch", pending_switch.fact)
        guarded(facts, "prepared", prepared.fact)
    guarded(facts, "doubled", lambda: doubled.fact(request["aiServicePath"]))
    guarded(facts, "transfers", lambda: transfers.fact(request.get("transfers")))
    if "sizeOf" in request:
        from agent.facts import data_sizes
        guarded(facts, "sizes", lambda: data_sizes.fact(request["aiServicePath"], **request["sizeOf"]))
    guarded(facts, "proxy", lambda: proxy_services.fact(request))
    guarded(facts, "limitsConnections", lambda: os.path.isdir(RECENT_TABLES) and bool(os.listdir(RECENT_TABLES)))
    guarded(facts, "installation", lambda: installation.fact(request["aiServicePath"]))
    guarded(facts, "hasRentingKey", lambda: provider_access.has_renting_key(request["aiServicePath"]))
    guarded(facts, "isCopy", lambda: machine.is_copy(request["node"]))
    guarded(facts, "tailnetFolder", lambda: tailnet.folder(request["node"]))
    guarded(facts, "hostKeys", lambda: host_keys.fact(request["node"]))
    if IS_MAC and not facts["elevated"]:
        from agent.release import public_record
        public_record.add_to(facts)
    if gpus:
        guarded(facts, "gpu", gpus.result)
        if gpus.driver or gpus.hangs:
            from agent.python import torch_gpu
            guarded(facts, "torch", lambda: torch_gpu.fact(request["user"], gpus.driver, request["aiServicePath"]))
    if "jobs" in facts and "requirements" in request.get("python", {}):
        from agent.facts import torch_forecast
        guarded(facts, "jobs", lambda: torch_forecast.forecast(facts["jobs"], request, gpus and gpus.driver))
    return facts
