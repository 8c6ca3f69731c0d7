"""What scripts/package and `meson install` put where: packages without a fault, libraries that are found, completions."""

import json
import os
import pty
import re
import select
import subprocess
import tarfile

import pytest
from herald_harness import eventually
from herald_harness.apart import in_a_copy
from herald_harness.server import ROOT


VERSION = re.search(r"version: '(.*)'", (ROOT / "meson.build").read_text())[1] + "\n"


def shell(*words, **more):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, check=False, **more)
    assert done.returncode == 0, f"{words}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
    return done.stdout


def test_lintian_has_nothing_to_say(packages):
    """But that nobody has asked Debian for them."""
    shell("lintian", "--fail-on", "error,warning,info", "--allow-root", "--suppress-tags", "initial-upload-closes-no-bugs",
          *packages.glob("*.deb"))


def test_the_tarball_builds_a_package_again(packages):
    (path,) = packages.glob("herald-*.tar.xz")
    with tarfile.open(path) as tar:
        names = {name.split("/", 1)[1] for name in tar.getnames() if "/" in name}
        linked = tar.extractfile(f"{path.name.removesuffix('.tar.xz')}/examples/herald.js").read()
    assert b"export class Herald" in linked
    assert {"meson.build", "src/daemon/main.c", "scripts/package", "packaging/debian/rules", "LICENSE"} <= names
    assert not any(name.startswith(("build", ".git/")) for name in names)


PROGRAM = """
#include <herald.h>
#include <stdio.h>
int main(void) { return puts(herald_version()) < 0; }
"""
BUILD = 'cd /tmp && cc -Wall -Werror program.c $(pkg-config --cflags --libs libherald) -o program && ./program'


def test_a_program_finds_the_library_of_the_packages(packages, tmp_path):
    def body(root):
        (root / "tmp/program.c").write_text(PROGRAM)
        # The overrides name groups such as Postfix's, which dpkg cannot find when scripts/env mounts the machine's /etc/group.
        (root / "var/lib/dpkg/statoverride").unlink(missing_ok=True)
        shell("dpkg", f"--root={root}", "-i", *packages.glob("libherald*.deb"))
        return shell("chroot", root, "sh", "-c", BUILD)
    assert in_a_copy(tmp_path, body) == VERSION


def test_a_program_finds_the_library_that_meson_has_installed(plain, tmp_path):
    """In /usr/local; what an administrator has written there stays."""
    conf = "usr/local/etc/herald/herald.conf"
    install = f"meson install --no-rebuild --quiet -C {plain}"

    def body(root):
        (root / "tmp/program.c").write_text(PROGRAM)
        shell("chroot", root, "sh", "-ec", install)
        assert "#max_message = 1MiB" in (root / conf).read_text()
        (root / conf).write_text("max_message = 2MiB")
        shell("chroot", root, "sh", "-ec", install)
        assert (root / conf).read_text() == "max_message = 2MiB"
        (root / conf).unlink()
        (root / conf).symlink_to("/mnt/unmounted/herald.conf")
        shell("chroot", root, "sh", "-ec", install)
        assert (root / conf).is_symlink()
        return shell("chroot", root, "sh", "-ec", BUILD)
    assert in_a_copy(tmp_path, body) == VERSION


def test_libraries_go_where_debian_looks_also_without_dpkg_dev(tmp_path):
    def body(root):
        (root / "usr/bin/dpkg-architecture").unlink(missing_ok=True)
        shell("chroot", root, "sh", "-ec", f"cd {ROOT} && meson setup /tmp/build")
        return json.loads(shell("chroot", root, "meson", "introspect", "--installed", "/tmp/build")).values()
    folders = {path.rsplit("/", 1)[0] for path in in_a_copy(tmp_path, body) if "/libherald." in path}
    assert len(folders) == 2 and all(re.match("/usr/local/lib/[a-z0-9_]+-linux-gnu", folder) for folder in folders), folders


BASH = """
source {0}
COMP_WORDS=(herald {1})
COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
_herald 2>/dev/null  # compopt is for a completion that a person asks for
printf '%s\\n' "${{COMPREPLY[@]}}"
"""
COMPLETE = {"bash": BASH, "fish": 'source {0}; complete -C "herald {1}"'}


TYPED = [("rev", "reverse-lookup"), ("create --pass", "--password-file"), ("settings w", "watch"),
         ("export --format c", "csv"), ("follow --cou", "--count"), ("app rot", "rotate-key"),
         ("credential rec", "recovery-codes"), ("admin token rev", "revoke"), ("user sh", "show"),
         ("user add bob --email-v", "--email-verified"), ("user import --dry", "--dry-run"),
         ("settings get herald.files.m", "herald.files.max"), ("group delete 7b --y", "--yes")]
# Each line has one match, because the options of other subcommands are left out.
EXACT = [("app claim r", "remove"), ("--user admin group ren", "rename"),
         ("user create bob --la", "--last-name"), ("user link bob --m", "--mail"), ("help user mo", "modify"),
         ("group list --h", "--help"), ("admin private of", "off")]


def offered(plain, home, name, typed):
    path = plain / "packaging" / ("herald" if name == "bash" else "herald.fish")
    said = shell(name, "-c", COMPLETE[name].format(path, typed), env=os.environ | {"HOME": str(home)})
    # Fish 4 also lists fuzzy matches.
    return [line.split("\t")[0] for line in said.splitlines() if line.startswith(typed.split()[-1])]


@pytest.mark.parametrize("typed, found", TYPED)
@pytest.mark.parametrize("name", COMPLETE)
def test_a_shell_completes(plain, tmp_path, name, typed, found):
    assert found in offered(plain, tmp_path, name, typed)


@pytest.mark.parametrize("typed, found", EXACT)
@pytest.mark.parametrize("name", COMPLETE)
def test_a_shell_offers_only_what_the_subcommand_accepts(plain, tmp_path, name, typed, found):
    assert offered(plain, tmp_path, name, typed) == [found]


@pytest.mark.parametrize("typed", ["user delete bob --y", "user --y", "group list --y", "status --y"])
@pytest.mark.parametrize("name", COMPLETE)
def test_a_shell_offers_yes_only_where_it_has_an_effect(plain, tmp_path, name, typed):
    assert "--yes" not in offered(plain, tmp_path, name, typed)


ZSH = "PS1= fpath=({0} $fpath); autoload -Uz compinit && compinit -D -u; echo re''ady"


@pytest.mark.parametrize("typed, found", TYPED + EXACT)
def test_zsh_completes(plain, tmp_path, typed, found):
    """It does so at a terminal alone."""
    ours, theirs = pty.openpty()
    process = subprocess.Popen(["zsh", "-f", "-i"], stdin=theirs, stdout=theirs, stderr=theirs, start_new_session=True,
                               env=os.environ | {"HOME": str(tmp_path), "TERM": "xterm"})
    said = bytearray()

    def shows(text):
        while select.select([ours], [], [], 0)[0]:
            said.extend(os.read(ours, 4096))
        return text in re.sub(r"\x1b\[[0-9;?]*[a-zA-Z]", "", said.decode("utf-8", "replace"))
    try:
        os.write(ours, ZSH.format(plain / "packaging").encode() + b"\n")
        eventually(lambda: shows("ready"), lambda: said.decode("utf-8", "replace"))
        os.write(ours, f"herald {typed}\t".encode())
        eventually(lambda: shows(found), lambda: said.decode("utf-8", "replace"))
    finally:
        process.kill()
        process.wait()
        os.close(ours)
        os.close(theirs)
