"""Reads the start scripts that earlier releases have written on hosts."""

from pathlib import Path


def earlier(name):
    return (Path(__file__).parent / "earlier" / f"{name}.txt").read_text()
