"""Remembers which parts of the stage `long` have passed, so that a run continues where an interrupted or failed run ended.

The record counts only for the same sources and user. It is deleted once every part has passed."""

import hashlib
import os
import shutil
from pathlib import Path

from sources import CODE, ROOT, files


def digest_of_sources() -> str:
    digest = hashlib.sha256(b"%d" % os.geteuid())  # Root runs tests that other users skip.
    top = [path for path in sorted(ROOT.iterdir()) if path.suffix in (".build", ".cfg", ".json", ".md", ".yaml")]
    for path in [*top, *files([*CODE, "clients", "docs", "examples", "packaging", "scripts"])]:
        digest.update(bytes(path) + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class Record:
    """A folder with a file for each part that has passed. The file contains the digest of the sources."""

    def __init__(self, folder: Path, parts: list[str]) -> None:
        self.folder, self.parts, self.digest = folder, parts, digest_of_sources()

    def has_passed(self, part: str) -> bool:
        return (self.folder / part).exists() and (self.folder / part).read_text(encoding="ascii") == self.digest

    def add(self, part: str) -> None:
        self.folder.mkdir(parents=True, exist_ok=True)
        (self.folder / part).write_text(self.digest, encoding="ascii")

    def delete_if_complete(self) -> None:
        if all(map(self.has_passed, self.parts)):
            shutil.rmtree(self.folder)
