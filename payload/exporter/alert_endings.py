"""
Sends the "resolved" notifications (endings) that Alertmanager drops: those of alerts that end while
they are inhibited or silenced, or while Alertmanager is down.

Each alert that may have been sent is remembered. When it ends, a resolved copy is posted to the
same alert group, with a label that no inhibition matches. Alertmanager forwards the copy only to
receivers that last saw the group firing, so nobody gets an ending twice.
"""

from __future__ import annotations

import os
import time
from typing import Dict, NamedTuple, TypedDict

from agent.paths import STATE, SUPPORT
from exporter.monitor_view import ALERTMANAGER, PROMETHEUS, ask, moment
from forwarder import atomic
from forwarder.leader.leader_record import read_json

RECORD = STATE + "/sent-alerts.json"
# components/features/monitoring/alertmanager.ts has the same label, and the same grouping.
LATE_LABEL = {"ending": "late"}
GROUP_BY = ("alertname", "provider")
# An ending is delayed this long, so that Alertmanager can send its own first, and a restarted
# Prometheus can find the open problems again.
QUIET_SECONDS = 90
# `fleet` commands post these alerts. A restart of Alertmanager loses them even if they still apply.
COMMAND_ALERTS = ("PreviewDrift", "RepairLocked")

Labels = Dict[str, str]


class Status(TypedDict):
    state: str
    silencedBy: list[str]


class Alert(TypedDict):
    """Holds the fields that we use of an alert in Alertmanager's API."""

    labels: Labels
    annotations: Labels
    startsAt: str
    status: Status


class View(NamedTuple):
    alerts: dict[str, Alert]  # Alertmanager's open alerts are keyed by fingerprint.
    problems: list[Labels]  # These are the labels of Prometheus's pending and firing alerts.
    silences: set[str]
    is_blind: bool  # This monitor has lost its own connection, so its alerts prove nothing.


def read_view() -> View | None:
    """Asks this host's Alertmanager and Prometheus. Returns None unless both answer."""
    alerts = ask(ALERTMANAGER, "GET", "/api/v2/alerts")
    silences = ask(ALERTMANAGER, "GET", "/api/v2/silences")
    problems = ask(PROMETHEUS, "GET", "/api/v1/alerts")
    blind = ask(PROMETHEUS, "GET", "/api/v1/query?query=p2p:blind")
    if None in (alerts, silences, problems, blind):
        return None
    return View(
        {one["fingerprint"]: one for one in alerts},
        [one["labels"] for one in problems["data"]["alerts"]],
        {one["id"] for one in silences if one["status"]["state"] == "active"},
        [one["value"][1] for one in blind["data"]["result"]] != ["0"],
    )


def is_muted(alert: Alert) -> bool:
    return alert["status"]["state"] != "active"


def is_for_people(alert: Alert) -> bool:
    return alert["labels"].get("severity") != "none"


def group_of(alert: Alert) -> tuple[str | None, ...]:
    return tuple(alert["labels"].get(name) for name in GROUP_BY)


def ending_of(alert: Alert, ended: float) -> dict[str, object]:
    return {
        "labels": {**alert["labels"], **LATE_LABEL},
        "annotations": alert["annotations"],
        "startsAt": alert["startsAt"],
        # Alertmanager refuses an end before the start, as after a step of the clock.
        "endsAt": max(moment(ended + 1), alert["startsAt"]),
    }


class AlertEndings:
    def __init__(self) -> None:
        stored = read_json(RECORD)
        self._sent: dict[str, Alert] = stored if isinstance(stored, dict) else {}
        self._saved = set(self._sent)
        self._ended_at: dict[str, float] = {}

    def look(self) -> list[object]:
        """Sends the endings that are due. The exporter polls this method; it yields no metrics."""
        if os.path.isdir(SUPPORT + "/alertmanager"):
            self.update(read_view(), time.time())
        return []

    def update(self, view: View | None, now: float) -> None:
        for key, alert in view.alerts.items() if view else ():
            if key in self._sent or (is_for_people(alert) and not is_muted(alert)):
                self._sent[key] = alert
        if view is None or view.is_blind:
            self._ended_at = {}
        else:
            problems = {frozenset(labels.items()) for labels in view.problems}
            self._ended_at = {
                key: self._ended_at.get(key, now)
                for key, alert in self._sent.items()
                if key not in view.alerts and frozenset(alert["labels"].items()) not in problems
            }
            self._resolve(self._due(view, now), view)
        if self._saved != set(self._sent):
            atomic.write_json(RECORD, self._sent, 0o600, durable=True)
            self._saved = set(self._sent)

    def _due(self, view: View, now: float) -> list[str]:
        """
        Returns the alerts whose endings can be sent. An ending resolves the whole group, so every
        sent alert of the group must have ended QUIET_SECONDS ago, or still be firing unmuted.
        """
        unsettled = {
            group_of(alert)
            for key, alert in self._sent.items()
            if now - self._ended_at.get(key, now) < QUIET_SECONDS
            and (key not in view.alerts or is_muted(alert))
        }
        return [
            key
            for key in self._ended_at
            if group_of(self._sent[key]) not in unsettled
            and not view.silences.intersection(self._sent[key]["status"]["silencedBy"])
        ]

    def _resolve(self, keys: list[str], view: View) -> None:
        open_groups = {group_of(one) for one in view.alerts.values() if not is_muted(one)}
        endings = []
        for key in keys:
            alert = self._sent[key]
            # If the group still fires, a duplicate would be delivered, so end only muted alerts.
            is_over = group_of(alert) not in open_groups
            if is_muted(alert) or (is_over and alert["labels"]["alertname"] not in COMMAND_ALERTS):
                endings.append(ending_of(alert, self._ended_at[key]))
        if not endings or ask(ALERTMANAGER, "POST", "/api/v2/alerts", endings) is not None:
            for key in keys:
                del self._sent[key]
