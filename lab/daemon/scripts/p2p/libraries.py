"""The libraries that the real daemon needs, or whose presence changes what it does."""

import importlib.util

import pydantic

from scripts.p2p import knobs


def require_pydantic_2() -> None:
    """Raises ImportError on pydantic 1, which the real daemon and its jobs are not written for."""
    if int(str(pydantic.VERSION).split(".", maxsplit=1)[0]) < 2:
        raise ImportError(f"pydantic 2 is required, found {pydantic.VERSION}")


def is_installed(module: str) -> bool:
    """Returns whether an optional module is installed, or a knob says to assume so."""
    assumed = knobs.text("ASSUME_INSTALLED").split(",")
    return module in assumed or importlib.util.find_spec(module) is not None
