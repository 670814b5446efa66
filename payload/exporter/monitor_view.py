"""
Only on a monitor: exports which nodes its Prometheus reaches, because the other monitor may have no path to some of them. If
Prometheus does not answer, it sends an alert to Alertmanager, which would otherwise soon report all alerts as resolved.
"""
import http.client, json, os, time, urllib.parse
from agent.paths import SUPPORT

PROMETHEUS, ALERTMANAGER = 9090, 9093
# Recording rules in monitoring/rules.yml. `sample` turns p2p:tell_NAME{node} into p2p_monitor_NAME{seen}.
QUERY = "/api/v1/query?" + urllib.parse.urlencode({"query": '{__name__=~"p2p:tell_.+"}'})
# Seconds without an answer until the alert is sent: longer than a restart, shorter than the four minutes after which
# Prometheus' alerts end. And how long the alert lasts unless it is sent again.
PATIENCE, LASTS = 60, 600


def ask(port, method, path, body=None):
    """The answer as JSON; None if its status is not 200."""
    link = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
    try:
        link.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
        answer = link.getresponse()
        text = answer.read().decode("utf-8")
        return json.loads(text or "{}") if answer.status == 200 else None
    except (OSError, ValueError, http.client.HTTPException):
        return None
    finally:
        link.close()


def moment(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def sample(metric, value):
    name = metric["__name__"].replace("p2p:tell_", "p2p_monitor_")
    return name, {"seen": metric["node"]} if "node" in metric else {}, value


class MonitorView:
    def __init__(self):
        # An earlier process may have sent the alert, and ended before that was over.
        self._heard, self._is_told = time.monotonic(), True

    def look(self):
        """Samples; none if this host has no Prometheus or it does not answer."""
        if not os.path.isdir(SUPPORT + "/prometheus"):
            return []
        found = ask(PROMETHEUS, "GET", QUERY)
        if found is not None:
            self._heard = time.monotonic()
        is_silent = time.monotonic() - self._heard > PATIENCE
        if is_silent or self._is_told and found is not None:
            self._is_told = ask(ALERTMANAGER, "POST", "/api/v2/alerts", [self._alert(is_silent)]) is None or is_silent
        return [sample(one["metric"], float(one["value"][1])) for one in found["data"]["result"]] if found else []

    def _alert(self, is_silent):
        now = time.time()
        # Alertmanager keeps the start of an alert that ends.
        times = {"startsAt": moment(now - (time.monotonic() - self._heard)), "endsAt": moment(now + LASTS)} if is_silent else {"endsAt": moment(now)}
        link = os.environ.get("RUNBOOK", "") + "#prometheussilent"
        told = {"summary": "Prometheus does not answer, so this monitor sees nothing", "runbook_url": link}
        return {"labels": {"alertname": "PrometheusSilent", "severity": "critical", "node": os.uname().nodename}, "annotations": told, **times}
