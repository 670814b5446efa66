"""Builds the daemon's environment variables for the user-defined services in `p2p:services`."""

from __future__ import annotations

import json

from agent.paths import SECRET_ENV, VENV, VENV_RECORD

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping

# The daemon inherits only the container's variables with these prefixes. They describe the GPUs,
# the GPU libraries and the container's ID.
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
FLAGS = {"1": True, "true": True, "yes": True, "0": False, "false": False, "no": False}


def image_variables() -> dict[str, str]:
    """Returns the container image's variables, which were recorded with the venv."""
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
    """Returns the non-secret variables. A test checks that launcher.py computes the same ones."""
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
        before_venv, venv, after_venv = variables["PATH"].partition(VENV + "/bin:")
        folders = f"{before_venv}{venv}{image['PATH']}:{after_venv}".strip(":").split(":")
        variables["PATH"] = ":".join(dict.fromkeys(folders))
    return variables
