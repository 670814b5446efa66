"""Provides a time that runs evenly, whatever happens to the machine's clock."""

import time
from typing import Callable

# On Linux the time in which the machine sleeps counts too.
STEADY = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)


def steady_clock() -> Callable[[], float]:
    """Returns a clock in seconds since 1970, which starts at the machine's time."""
    offset = time.time() - time.clock_gettime(STEADY)
    return lambda: offset + time.clock_gettime(STEADY)
