"""The exporter's metrics about GPUs."""

import sys
import unittest
from pathlib import Path

PAYLOAD = Path(__file__).parents[3] / "payload"
sys.path.insert(0, str(PAYLOAD))

from exporter.exposition import render
from exporter.gpu_watch import samples_of


def lines(found, error=None):
    text = render(samples_of({"expected": 2, "found": found, "error": error}))
    return [line for line in text.splitlines() if not line.startswith("#")]


class Metrics(unittest.TestCase):
    def test_working_gpus(self):
        self.assertEqual(lines(2), ["p2p_gpu_healthy 1", "p2p_gpus_expected 2", "p2p_gpus_found 2"])

    def test_too_few(self):
        self.assertIn("p2p_gpu_healthy 0", lines(1))
        self.assertIn("nvidia-smi finds 1, the inventory lists 2", lines(1)[-1])

    def test_no_list(self):
        error = 'p2p_gpu_error_info{error="gone"} 1'
        self.assertEqual(lines(None, "gone"), ["p2p_gpu_healthy 0", "p2p_gpus_expected 2", error])
