"""Gives the team's services the variables that the daemon gets from its launcher."""

from __future__ import annotations

import json

from agent.paths import SECRET_ENV, VENV, VENV_RECORD

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping

# These are the prefixes of container variables that the daemon gets: GPUs, their libraries, and the
# container's ID, which the daemon looks up. All other variables belong to the container's owner.
ABOUT_MACHINE = (
    "CUDA_",
    "CUDNN_",
    "HIP_",
    "HSA_",
    "LD_LIBRARY_PATH",
    "NCCL_",
    "NVIDIA_",
    "PYTORCH_CUDA_",
    "ROCM_",
    "ROCR_",
    "RUNPOD_POD_ID",
    "TORCH_CUDA_",
    "VAST_CONTAINERLABEL",
)
# Names with one of these words are dropped despite their prefix, such as NVIDIA_API_KEY.
SECRET_WORDS = ("AUTH", "CREDENTIAL", "KEY", "PASS", "SECRET", "TOKEN")


def image_variables() -> dict[str, str]:
    try:
        with open(VENV + VENV_RECORD, "rb") as stream:
            return dict(json.load(stream)["environment"])
    except (KeyError, OSError, ValueError):
        return {}


def secrets_of(release: dict[str, Any]) -> dict[str, str]:
    found = {}
    for path in release["secrets"]:
        if path.startswith(SECRET_ENV):
            with open(path, "rb") as stream:
                found.update(json.load(stream))
    return found


def plain_variables(release: dict[str, Any], inherited: Mapping[str, str]) -> dict[str, str]:
    """
    Returns the variables that are not secret, by the rules of launcher.py. A test compares the two.
    """
    image = image_variables()
    machine = {
        name: value
        for name, value in inherited.items()
        if name.startswith(ABOUT_MACHINE) and not any(word in name for word in SECRET_WORDS)
    }
    if "LD_LIBRARY_PATH" in image:
        machine.pop("LD_LIBRARY_PATH", None)
    variables = {**image, **machine, **release["launch"]["environment"]}
    if "PATH" in image:
        ours, venv, system = variables["PATH"].partition(VENV + "/bin:")
        folders = f"{ours}{venv}{image['PATH']}:{system}".strip(":").split(":")
        variables["PATH"] = ":".join(dict.fromkeys(folders))
    return variables
