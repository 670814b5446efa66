"""Exports metrics for the users' services, file replication and the standby (backup leader)."""

from __future__ import annotations

from typing import Any

from agent.copies import copy_status
from agent.services import team_services
from exporter.trouble import LONGEST, plain, steady


def services() -> list[tuple[str, dict[str, str], Any]]:
    samples: list[tuple[str, dict[str, str], Any]] = []
    for name, status in team_services.conditions().items():
        state, error = status["condition"], steady(status["why"] or "")
        samples += [
            ("p2p_team_service_state", {"service": name, "state": state}, 1),
            ("p2p_team_service_exits", {"service": name}, status["exits"]),
        ]
        if error and state != "standby":
            samples.append(("p2p_team_service_error_info", {"error": error, "service": name}, 1))
    return samples


def standby(backup: dict[str, Any]) -> list[tuple[str, dict[str, str], Any]]:
    """
    Returns samples for the standby's backup. In its status, `kept` counts retained files that the
    leader has deleted, `deletion` is a large deletion that no operator has accepted yet, and
    `behind` describes files whose replication is overdue.
    """
    age, error = backup["ageSeconds"], backup["error"]
    is_stale = not backup.get("isFirst") if age is None else age > backup["maxAgeSeconds"]
    samples: list[tuple[str, dict[str, str], Any]] = [("p2p_standby_copy_stale", {}, is_stale)]
    if age is not None:
        samples.append(("p2p_standby_copy_age_seconds", {}, age))
    if error:
        samples.append(("p2p_standby_copy_error_info", {"error": steady(error)}, 1))
    if kept := backup.get("kept"):
        samples.append(("p2p_standby_kept_bytes", {}, kept["bytes"]))
    if deletion := backup.get("deletion"):
        samples.append(("p2p_standby_unaccepted_files", {}, deletion["files"]))
        paths = plain(", ".join(deletion["paths"]))[:LONGEST]
        samples.append(("p2p_standby_deletion_info", {"what": paths}, 1))
    if behind := backup.get("behind"):
        samples.append(("p2p_standby_behind_seconds", {}, behind["seconds"]))
        # `steady` strips variable text and possible secrets. The path must bypass it.
        path, colon, why = behind["error"].partition(": ")
        text = plain(path + colon + steady(why))[:LONGEST]
        samples.append(("p2p_standby_behind_info", {"error": text}, 1))
    return samples


def copies() -> list[tuple[str, dict[str, str], Any]]:
    status = copy_status.fact()
    if status is None:
        return []
    samples: list[tuple[str, dict[str, str], Any]] = [("p2p_copier_running", {}, status["running"])]
    samples += standby(status["standby"]) if "standby" in status else []
    # Skip the rules if the copier process has stopped, because their figures are stale.
    for rule in status["rules"] if status["running"] else []:
        name = rule["name"]
        samples += [
            ("p2p_copy_behind_files", {"rule": name}, rule["behindFiles"]),
            ("p2p_copy_behind_bytes", {"rule": name}, rule["behindBytes"]),
            ("p2p_copy_behind_seconds", {"rule": name}, rule["behindSeconds"]),
            ("p2p_copy_deferred_files", {"rule": name}, rule["deferredFiles"]),
            ("p2p_copy_failing_sources", {"rule": name}, rule["failingSources"]),
        ]
        for problem in rule["problems"][:1]:
            error = steady(f"{problem['source'] or 'no leader'}: {problem['error']}")
            samples.append(("p2p_copy_error_info", {"error": error, "rule": name}, 1))
    return samples
