"""Whether a service runs, and how often it was started. Asks the service manager only if the known process has ended."""
from agent.machine.inspection import stat_of


class Running:
    def __init__(self, service):
        self.service = service
        self.fact = None
        self.starts = 0
        self._last = None

    def look(self):
        """The state that the manager reports; None if there is no such service."""
        if self.fact and self.fact["state"] == "running" and self.fact["pid"]:
            if stat_of(self.fact["pid"])[1] == self.fact["startedAt"]:
                return self.fact
        before, self.fact = self.fact, self.service.fact()
        counted = self._new_pids()
        if before and self.fact:
            self.starts += max(self.fact["restarts"] - before["restarts"], counted)
        return self.fact

    def _new_pids(self):
        """Counts starts by new process ids: systemd counts only its automatic restarts, and supervisord none."""
        if not self.fact:
            return 0
        is_looping = self.fact["state"] in ("restarting", "failed")
        pids = self.service.starts() if is_looping else [self.fact["pid"]] * bool(self.fact["pid"])
        new = pids[pids.index(self._last) + 1:] if self._last in pids else pids[-1:]
        self._last = pids[-1] if pids else self._last
        return len(new)
