"""Builds the wheel from the sources, for pip and uv (PEP 517). They call it in the top folder of the repository."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from pathlib import Path


class UnsupportedOperation(Exception):
    """PEP 517 gives this name to the error of a backend that builds no source distribution."""


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    """Refuse, because the repository itself is the source distribution."""
    raise UnsupportedOperation("Helenus has no source distribution: build a wheel.")


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: str | None = None) -> str:
    """Compile the program for this machine, pack it as make packages does, and return the name of the wheel."""
    go = shutil.which("go")
    if go is None:
        raise SystemExit("Building Helenus from its sources needs Go, which is not in the PATH. Install Go, or install a wheel of Helenus.")
    environment = {**os.environ, "CGO_ENABLED": "0", "GOOS": "", "GOARCH": "", "GOWORK": "off"}
    with tempfile.TemporaryDirectory() as folder:
        program = os.path.join(folder, "helenus.exe" if os.name == "nt" else "helenus")
        subprocess.run([go, "build", "-trimpath", "-o", program, "./cmd/helenus"], env=environment, check=True)
        subprocess.run([go, "run", "-trimpath", "./local", "-wheel", program, folder], cwd="packaging", env=environment, check=True)
        (wheel,) = Path(folder).glob("*.whl")
        shutil.copy(wheel, wheel_directory)
        return wheel.name
