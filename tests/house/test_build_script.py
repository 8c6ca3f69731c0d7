"""scripts/build runs `meson setup` only when it must, and can run twice at once. The tests build a tiny project."""

import os
import shutil
import subprocess

import pytest
from sources import ROOT


class Project:
    def __init__(self, path):
        self.path = path
        shutil.copytree(ROOT / "scripts", path / "scripts")
        shutil.copy(ROOT / "meson_options.txt", path)
        (path / "meson.build").write_text("""project('small')
            custom_target(output: 'runtime', command: ['echo', get_option('runtime_dir')], capture: true,
                build_by_default: true)""")
        (path / "build").mkdir()
        (path / "meson").write_text(f'#!/bin/sh\necho "$1" >>"{path}/calls"\nexec "{shutil.which("meson")}" "$@"\n')
        (path / "meson").chmod(0o755)

    def start(self, in_root="1"):
        env = os.environ | {"PATH": f"{self.path}:{os.environ['PATH']}", "IN_HERALD_ROOT": in_root}
        return subprocess.Popen([self.path / "scripts" / "build", "--here"], env=env, text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)

    def build(self, **options):
        return finish(self.start(**options))

    def setups(self):
        return (self.path / "calls").read_text().split().count("setup")


def finish(process):
    output, _ = process.communicate()
    assert process.returncode == 0, output
    return output


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def test_meson_is_set_up_again_only_when_the_runtime_directory_changes(project):
    project.build()
    assert project.build() == "" and project.setups() == 1
    assert (project.path / "build" / "runtime").read_text() == f"{project.path}/build/lib\n"
    project.build(in_root="")
    assert project.build(in_root="") == "" and project.setups() == 2
    assert (project.path / "build" / "runtime").read_text() == "\n"


def test_a_build_that_moves_into_the_root_forgets_the_compiler_of_the_machine(project, monkeypatch):
    (project.path / "meson.build").write_text("project('small', 'c')\nexecutable('small', 'small.c')\n")
    (project.path / "small.c").write_text("int main(void) { return 1; }\n")
    (project.path / "machine-cc").symlink_to(shutil.which("gcc"))
    monkeypatch.setenv("CC", str(project.path / "machine-cc"))
    project.build(in_root="")
    monkeypatch.delenv("CC")
    (project.path / "machine-cc").unlink()
    (project.path / "small.c").write_text("int main(void) { return 7; }\n")
    project.build()
    assert subprocess.run([project.path / "build" / "small"], check=False).returncode == 7


def test_builds_that_start_together_all_succeed_with_one_setup(project):
    for process in [project.start() for _ in range(3)]:
        finish(process)
    assert project.setups() == 1 and (project.path / "build" / "runtime").exists()
