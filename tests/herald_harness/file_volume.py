"""A volume for the folder `files`, in a private mount namespace. Each fault lasts as long as its `with` block."""

import contextlib
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from .places import Volume


class FileVolume(Volume):
    """Start the server with data=data and under=volume.under. The volume takes only the memory that is written."""

    def __init__(self, data: Path) -> None:
        data.mkdir(0o700, exist_ok=True)
        super().__init__(data / "files", "2g,nr_inodes=100")

    def run(self, *command: str | Path, fds: tuple[int, ...] = ()) -> None:
        subprocess.run([*self.under, *command], check=True, pass_fds=fds)

    @contextlib.contextmanager
    def remounted(self, option: str) -> Iterator[None]:
        self.run("mount", "-o", f"remount,{option}", self.directory)
        yield
        self.run("mount", "-o", "remount,rw,size=2g,nr_inodes=100", self.directory)

    def read_only(self) -> contextlib.AbstractContextManager[None]:
        return self.remounted("ro")

    def full(self) -> contextlib.AbstractContextManager[None]:
        return self.remounted("size=1m")

    @contextlib.contextmanager
    def without_inodes(self) -> Iterator[None]:
        with contextlib.suppress(OSError):
            for number in range(100):
                (self.inside() / f"filler{number}").touch()
        yield
        for filler in list(self.inside().glob("filler*")):
            filler.unlink()

    @contextlib.contextmanager
    def unmounted(self) -> Iterator[None]:
        """Leaves an empty, writable mount point."""
        aside = self.directory.parent.with_suffix(".aside")
        aside.mkdir(exist_ok=True)
        self.run("mount", "--move", self.directory, aside)
        yield
        assert not list(self.inside().iterdir()), "the server has written below the mount point"
        self.run("mount", "--move", aside, self.directory)

    @contextlib.contextmanager
    def hung(self) -> Iterator[None]:
        """Covers the folder with a FUSE mount that never responds, like a lost network mount."""
        try:
            fd = os.open("/dev/fuse", os.O_RDWR)
        except OSError:
            pytest.skip("FUSE is not available")
        try:
            self.run("mount", "-ic", "-t", "fuse", "-o", f"fd={fd},rootmode=40000,user_id=0,group_id=0", "hung", self.directory,
                     fds=(fd,))
            yield
        finally:
            os.close(fd)
        self.run("umount", "-icl", self.directory)
