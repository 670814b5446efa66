"""How often somebody may do something."""
import time


class Rate:
    """So many a second, and so many at once after a pause."""

    def __init__(self, per_second, burst):
        self.per_second, self.burst = per_second, burst
        self._left, self._at = burst, time.monotonic()

    def take(self):
        """False where it is too soon."""
        now = time.monotonic()
        self._left = min(self.burst, self._left + (now - self._at) * self.per_second)
        self._at = now
        if self._left < 1:
            return False
        self._left -= 1
        return True
