"""Makes the stand-in's jobs import packages, in files that are named like the real programs."""

from pathlib import Path

from scripts.p2p import knobs

PROGRAMS = {
    "selfplay": "scripts/run_self_play_soak.py",
    "training": "app/training/train.py",
    "loop": "scripts/export_replay_dataset.py",
}


def write_programs(ai_service: Path) -> None:
    """Writes the files if the knob names modules. They stay, as a commit's imports would."""
    modules = knobs.text("JOBS_IMPORT")
    for path in PROGRAMS.values() if modules else ():
        (ai_service / path).write_text(f"import {modules}\n", encoding="utf-8")
