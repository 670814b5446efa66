"""Collects a host's metrics at regular intervals. The path forwarder serves them, or the exporter itself where there is none."""
import os, shutil, signal, sys, time
from exporter import alterations, key_watch, member_watch, own_page, repair_watch, round_watch, stall_watch, surroundings
from exporter.alert_endings import AlertEndings
from exporter.daemon_watch import DaemonWatch, option, release
from exporter.exposition import FACTS, publish, render
from exporter.gpu_watch import GpuWatch
from exporter.monitor_view import MonitorView
from exporter.queue_watch import QueueWatch
from exporter.storage_watch import StorageWatch
from exporter.work_watch import WorkWatch

# Shortest and longest pause between two rounds in seconds, and the share of a core that the exporter may use.
INTERVAL, LONGEST, SHARE = 10.0, 60.0, 0.01


class Exporter:
    """`jobs`: interval in seconds, time of the next run, and the function that returns samples."""

    def __init__(self):
        self.daemon, self.support = DaemonWatch(), surroundings.SupportWatch()
        self.storage, drift, work = StorageWatch(), alterations.DriftWatch(self.daemon), WorkWatch(self.daemon)
        # These jobs read the daemon's folders, so they are left out while one of those hangs.
        self.readers = (drift.look, work.look, round_watch.copies)
        self.jobs = [
            [INTERVAL, 0, self.storage.look],
            [INTERVAL, 0, self.daemon.look], [INTERVAL, 0, self._paths], [INTERVAL, 0, MonitorView().look], [60, 0, self.support.look],
            [60, 0, surroundings.release_info], [INTERVAL, 0, drift.look], [3600, 0, key_watch.look],
            [INTERVAL, 0, AlertEndings().look],
            [INTERVAL, 0, GpuWatch().look],
            [2 * INTERVAL, 0, member_watch.look],
            [INTERVAL, 0, work.look],
            [INTERVAL, 0, QueueWatch(self.daemon).look],
            [60, 0, repair_watch.look], [30, 0, stall_watch.look],
            [30, 0, round_watch.services], [30, 0, round_watch.copies],
        ]
        self.samples = {}

    def _paths(self):
        found = release()
        return surroundings.paths(found, option(found["launch"]["argv"], "--node-id", "") if found else "")

    def _is_due_early(self, action: object) -> bool:
        """A service that was not ready is asked again in every round, so that a restart does not look like a minute's failure."""
        return action == self.support.look and not all(is_ready for _, _, is_ready in self.samples.get(action, []))

    def look(self):
        """Runs the jobs that are due. If one fails, the others still return samples."""
        for job in self.jobs:
            seconds, due, action = job
            if time.monotonic() < due and not self._is_due_early(action):
                continue
            job[1] = time.monotonic() + seconds - 1
            try:
                self.samples[action] = [] if action in self.readers and self.storage.check.has_hang else action()
            except Exception as error:
                self.samples[action] = []
                print("%s: %s: %s" % (getattr(action, "__qualname__", action), type(error).__name__, error), file=sys.stderr, flush=True)
        return [sample for samples in self.samples.values() for sample in samples]

    def run(self):
        page = own_page.from_environment()
        while True:
            before = sum(os.times()[:4])
            text = render(self.look())
            if page:
                page.tell(text)
            else:
                publish(text)
            spent = sum(os.times()[:4]) - before
            time.sleep(min(LONGEST, max(INTERVAL, spent / SHARE)))


def stop(number, frame):
    """Deletes the metrics, so that no outdated ones are served."""
    shutil.rmtree(os.path.dirname(FACTS), ignore_errors=True)
    sys.exit(0)


def main(argv):
    signal.signal(signal.SIGTERM, stop)
    Exporter().run()
