"""Runs a test's own C code inside a server."""

import subprocess
from pathlib import Path


def preload(folder: Path, source: str, *flags: str) -> dict[str, str]:
    """Compiles `source` into FOLDER/preload.so, and returns the environment that loads it."""
    library = folder / "preload.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o", str(library), "-xc", "-", *flags],
                   input=source, text=True, check=True)
    return {"LD_PRELOAD": str(library)}
