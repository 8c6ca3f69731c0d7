"""The manuals, docs/man: each held against what the program says of itself, both ways.

    heraldd(8)      heraldd --help, its signals, the files in its data directory
    herald.conf(5)  heraldd --print-config, and what it takes in a file
    herald(1)       herald --help, herald COMMAND --help
    herald(3)       test_library.py"""

import contextlib
import json
import os
import re
import shlex
import subprocess
import uuid
from pathlib import Path

import pytest
from herald_harness import binary, eventually, make_certificate, needs, new_secret, run
from herald_harness.command import herald_run
from herald_harness.mail_requests import add_user, invite
from herald_harness.mail_server import MailServer
from herald_harness.openid import Provider
from herald_harness.options import COMPUTED, options_in_force, permits, ranges, reloads
from herald_harness.places import JOURNAL
from herald_harness.server import ROOT

FOLDER = ROOT / "docs" / "man"
MANUALS = sorted(path.name for path in FOLDER.iterdir())
STREAM = ["register", "login", "post", "follow", "chat", "logout"]
ALL = {("-h", "--help"), ("--version",)}


# --- reading a manual -------------------------------------------------------------------------------------------


def parts(manual):
    """{heading: its lines}, as mandoc shows it, without the space that all lines of a part have; a part of a part is
    "HEADING/Heading"."""
    needs.program("mandoc")
    done = subprocess.run(["mandoc", "-Tutf8", "-Owidth=500", FOLDER / manual], capture_output=True, text=True, check=True)
    found, section, place = {}, None, None
    for line in re.sub(r".\x08", "", done.stdout).splitlines():
        if re.match(r"\S", line):
            section = place = line
        elif match := re.fullmatch(r" {3}(\S.*)", line):
            place = f"{section}/{match[1]}"
        elif line:
            found.setdefault(place, []).append(line.removeprefix("     "))
    return found


def items(lines, tag):
    """[(tag, body)] of a list with tags like that: a tag stands at the left, its body at the right, below or beside."""
    found = []
    for line in lines:
        if re.match(tag, line):
            head, _, body = line.partition("  ")
            found.append((head, [body.strip()] if body else []))
        elif line.startswith("        ") and found:
            found[-1][1].append(line.strip())
    return [(head, re.sub(r"\s+", " ", " ".join(body)).strip()) for head, body in found]


def forms(tag):
    """"-c, --config file" ──► (("-c", "--config"), "file")"""
    head, _, word = re.fullmatch(r"((?:-[\w-]+, )*-[\w-]+)( (.*))?", tag).groups(default="")[0:3]
    return tuple(head.split(", ")), word.strip()


def told_options(text):
    """[(forms, word, help)] of a --help."""
    text = re.sub(r"\n {20,}", "   ", text)  # an option too long for its column
    rows = re.findall(r"(?m)^ {2,6}(-[\w-]+(?:, --[\w-]+)?)(?: (\S+))? {2,}(\S.*)$", text)
    return [(tuple(head.split(", ")), word, said) for head, word, said in rows]


def statuses(text):
    """{number: words} of a --help."""
    (line,) = re.findall(r"(?m)^Exit status: (.*)\.$", text)
    return {int(one.split(" ", 1)[0]): one.split(" ", 1)[1] for one in line.split(", ")}


def statuses_in(manual):
    """{number: the beginning of what is said of it}"""
    return {int(tag): body for tag, body in items(parts(manual)["EXIT STATUS"], r"\d\b")}


def assert_same_statuses(manual, text):
    """Of each the manual's words begin with those of --help."""
    written, said = statuses_in(manual), statuses(text)
    assert list(written) == list(said)
    for number, words in said.items():
        assert re.match(rf"{re.escape(words)}[.,:]", written[number], re.IGNORECASE), (words, written[number])


# --- every manual -----------------------------------------------------------------------------------------------


@pytest.mark.parametrize("manual", MANUALS)
def test_a_manual_is_well_formed(manual):
    needs.program("mandoc")
    lint = subprocess.run(["mandoc", "-Tlint", "-Wall", FOLDER / manual], capture_output=True, text=True, check=False)
    faults = [line for line in lint.stdout.splitlines() if "referenced manual not found" not in line]
    assert not faults, faults


@pytest.mark.parametrize("manual", MANUALS)
def test_a_manual_refers_to_manuals_that_are_there(manual):
    name, _, section = manual.rpartition(".")
    text = (FOLDER / manual).read_text()
    assert re.search(rf"(?mi)^\.Dt {re.escape(name)} {section}$", text)
    for other, part in re.findall(r"(?m)^\.Xr (herald\S*) (\d)", text):
        assert f"{other}.{part}" in MANUALS, other


def test_every_manual_is_installed():
    """With its section's folder."""
    done = subprocess.run(["meson", "introspect", "--installed", binary().parent], capture_output=True, text=True, check=True)
    installed = [path for path in json.loads(done.stdout).values() if "/man/" in path]
    assert sorted(installed) == sorted(path for path in installed if Path(path).parent.name == f"man{path[-1]}")
    assert sorted(Path(path).name for path in installed) == MANUALS


# --- heraldd(8) -------------------------------------------------------------------------------------------------


def test_heraldd_8_has_every_option_and_no_other():
    """In the order of --help, with its words, defaults and ranges."""
    written = [(*forms(tag), body) for place, lines in parts("heraldd.8").items() if place.startswith("OPTIONS")
               for tag, body in items(lines, "-")]
    said = told_options(run("--help").stdout)
    assert [one for one, _, _ in written] == [one for one, _, _ in said]
    for (option, word, body), (_, told, words) in zip(written, said):
        assert word == told if "|" in told else bool(word) == bool(told), option
        if option[0].removeprefix("--").replace("-", "_") in COMPUTED:
            body, words = body.split(" (")[0], words.split(" (")[0]
        assert body == words, option


def test_heraldd_8_has_every_section_of_help():
    said = re.findall(r"(?m)^([A-Z][a-z]+(?: [a-z]+)*)$", run("--help").stdout)
    written = [place.removeprefix("OPTIONS/") for place in parts("heraldd.8") if place.startswith("OPTIONS/")]
    assert said and written[-len(said):] == said


def test_heraldd_8_has_every_exit_status():
    assert_same_statuses("heraldd.8", run("--help").stdout)
    (row,) = re.findall(r"(?m)^enum \{ (.*) \}; // exit status$", (ROOT / "src/daemon/main.c").read_text())
    assert [int(number) for number in re.findall(r"= (\d+)", row)] == list(statuses_in("heraldd.8"))


def test_heraldd_8_has_every_signal():
    (row,) = re.findall(r"watched\[\] = \{(.*)\};", (ROOT / "src/daemon/daemon.c").read_text())
    written = [name for tag, _ in items(parts("heraldd.8")["SIGNALS"], "SIG") for name in tag.split(", ")]
    assert sorted(written) == sorted(row.split(", "))


def test_heraldd_8_has_every_variable_of_the_environment():
    source = "".join(path.read_text() for path in (ROOT / "src" / "daemon").glob("*.c"))
    source += (ROOT / "src/base/secret_file.c").read_text()
    written = [name for tag, _ in items(parts("heraldd.8")["ENVIRONMENT"], "[A-Z_]+(, |  |$)") for name in tag.split(", ")]
    assert sorted(written) == sorted(set(re.findall(r'getenv\("(\w+)"\)', source)))


@pytest.mark.open
def test_heraldd_8_has_every_file_of_the_data_directory(start, tmp_path):
    data = tmp_path / "data"
    data.mkdir(mode=0o700)
    (tmp_path / "volume").mkdir(mode=0o700)
    (data / "files").symlink_to(tmp_path / "volume")
    (data / "files" / str(uuid.uuid4())).write_text("The database does not name this file.")
    with contextlib.closing(MailServer(tmp_path)) as smtp:
        server = start(data=data, tls="auto", secret=None, under=JOURNAL, backup_dir=tmp_path, **smtp.options())
        eventually((data / "unnamed_files").exists, "the server has checked its files")
        server.register()
        server.wait_log(msg="backup created")
        site = Provider(server)
        assert invite(site, add_user(site, expires_at="2097-07-31")).status == 202
        eventually((server.directory / "problems").exists, "the server has checked for problems")
    written = [name for tag, _ in items(parts("heraldd.8")["FILES"], r"\w+[.\w]*(, |$|  )") for name in tag.split(", ")]
    there = {path.name for path in server.directory.iterdir()} | {"damaged", "damaged_files"}  # Only damage creates these.
    there.add("backup_volume")  # It needs a second disk, which test_scheduled_backups.py mounts.
    there.add("signup_summary")  # It needs a waiting sign-up, which test_signup_mail.py creates.
    there.add("registrations")  # It needs a federated server, which test_saved_locks.py links.
    there.add("imported_files")  # A start removes it, which test_history_import_refusals.py checks.
    there |= {"backups", "old_copies"}  # See test_old_copies.py.
    there |= {"restored", "was_reset"}  # A start removes them, which test_cluster_reset.py checks.
    server.stop()
    assert sorted(written) == sorted(there | {path.name for path in server.directory.iterdir()})


def test_the_examples_of_heraldd_8_are_good_commands(tmp_path):
    """Each `heraldd`, with --check: it need not listen."""
    (tmp_path / "secret").write_text(new_secret())
    (tmp_path / "secret").chmod(0o600)
    (tmp_path / "herald.conf").write_text(run("--print-config", data=tmp_path / "data").stdout)
    lines = "\n".join(parts("heraldd.8")["EXAMPLES"]).replace("\\\n", " ")
    commands = re.findall(r"(?m)^ +\$ heraldd\b([^>\n]*)", lines)
    assert len(commands) >= 5
    for words in commands:
        done = subprocess.run([binary(), *shlex.split(words), "--check"], cwd=tmp_path, capture_output=True, text=True,
                              env={**os.environ, "HOME": str(tmp_path)}, check=False)
        assert (done.returncode, done.stderr) == (0, ""), words


# --- herald.conf(5) ---------------------------------------------------------------------------------------------


def keys():
    """{key: (section, default, permitted, reload or restart)} of herald.conf(5), in its order."""
    found = {}
    for heading, lines in parts("herald.conf.5").items():
        section = re.fullmatch(r"\[(\w+)\]", lines[0])
        if heading.isupper() and section:
            for key, body in items(lines[1:], r"[a-z_]+(  |$)"):
                default, permitted, how = re.match(r"\((.*?); (.*); (reload|restart)\) \S", body).groups()
                found[key] = (section[1], default, permitted, how)
    return found


def test_herald_conf_5_has_every_key_and_no_other():
    """In the order and the sections of --print-config, with defaults, what is permitted, and what SIGHUP does."""
    written, in_force, spans, reload = keys(), options_in_force(), ranges(), reloads()
    assert list(written) == list(in_force)
    for key, (section, default, permitted, how) in written.items():
        assert section == in_force[key][0]
        if key not in COMPUTED:
            assert default == (in_force[key][1] or "none"), key
        assert permits(spans[key], permitted), key
        assert how == ("reload" if reload[key] else "restart"), key


def test_the_configuration_page_and_herald_conf_5_permit_the_same():
    """docs/reference/configuration.md has the same rows, for a browser."""
    rows = re.findall(r"(?m)^\| `(\w+)` \| .*? \| (.*?) \| (?:yes|restart) \|", (ROOT / "docs/reference/configuration.md").read_text())
    assert dict(rows) == {key: permitted for key, (_, _, permitted, _) in keys().items()}


def test_every_key_of_herald_conf_5_is_taken_in_a_file_and_none_twice(tmp_path):
    lines, section = [], None
    computed = {"data": str(tmp_path / "data"), "name": "gate", "backup_dir": str(tmp_path), "backup_files": "shared"}
    for key, (place, default, _, _) in keys().items():
        lines += [f"[{place}]"] if place != section else []
        section = place
        lines.append(f"{key} = " + computed.get(key, default.replace("none", "")))
    path = tmp_path / "herald.conf"
    path.write_text("\n".join(lines).replace("secret = \n", "").replace("secret =\n", ""))
    done = run("-c", path, "--open", "--check")
    assert (done.returncode, done.stderr) == (0, "")
    path.write_text("\n".join(f"{key}_ = 1" for key in keys()))
    done = run("-c", path, "--check")
    assert done.returncode == 2 and done.stderr.count("unknown option") == len(keys())


def test_the_examples_of_herald_conf_5_are_good_files(tmp_path):
    certificate, key = make_certificate(tmp_path, "certificate")
    certificate.rename(tmp_path / "certificate.pem")
    key.rename(tmp_path / "key.pem")
    (tmp_path / "secret").write_text(new_secret())
    (tmp_path / "secret").chmod(0o600)
    source = (FOLDER / "herald.conf.5").read_text()
    examples = re.findall(r"(?ms)^\.Bd -literal.*?\n(.*?)^\.Ed", source)
    assert len(examples) == 3
    for text in examples:
        path = tmp_path / "herald.conf"
        path.write_text(text.replace("/etc/herald", str(tmp_path)))
        done = run("-c", path, "--check")
        assert (done.returncode, done.stderr) == (0, ""), text


# --- herald(1) --------------------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def helps(tmp_path_factory, access):
    """Returns the help of every command and subcommand, and of the topic "options", by name."""
    home = tmp_path_factory.mktemp("home")
    commands = [*re.findall(r"(?m)^  ([a-z-]+) ", herald_run(home, "--help").stdout), "link", "token", "options"]
    found = {command: herald_run(home, "help", command).stdout for command in commands}
    names = [name for command in commands for name in re.findall(rf"(?m)^  ({command}(?: [a-z-]+)+)", found[command])]
    return found | {name: herald_run(home, "help", *name.split()).stdout for name in names}


def described():
    """Returns the entries of the section COMMANDS, by their usage."""
    return {tag: body for place, lines in parts("herald.1").items() if place.startswith("COMMANDS/")
            for tag, body in items(lines, r"[a-z]")}


def test_herald_1_has_every_command_with_its_arguments_and_no_other(helps):
    usages = [re.search(r"(?m)^Usage: herald (.*) \[OPTION...\]$", text)[1] for name, text in helps.items() if name != "options"]
    assert sorted(described()) == sorted(usages)


def test_herald_1_has_every_spelling_of_a_command_as_an_option(helps):
    said = {name: tuple(found) for name, text in helps.items() if (found := re.findall(r"(?m)^       herald (-\S+) ", text))}
    written = {tag.split()[0]: match.groups() for tag, body in described().items()
               if (match := re.search(r"written as (--\S+) or (-\w)", body))}
    assert said and written == said


@pytest.mark.parametrize("kind", ["API", "stream"])
def test_herald_1_has_every_option_and_no_other(helps, kind):
    """The two kinds of commands are compared separately, because some options have two meanings."""
    manual = parts("herald.1")
    lines = manual["OPTIONS/Options of both kinds of commands"] + manual[f"OPTIONS/Options of the {kind} commands"]
    written = [(forms(tag), body.lower()) for tag, body in items(lines, "-")]
    said = set(told_options(helps["options"].split("\nOptions of the ")[2 if kind == "stream" else 1]))
    assert ALL < {one for one, _, _ in said}
    for name, text in helps.items():
        if name != "options" and (name in STREAM) == (kind == "stream"):
            said.update(told_options(text))
    assert {tag for tag, _ in written} == {(one, word) for one, word, _ in said}
    for one, word, words in said:
        assert any(tag == (one, word) and " ".join(words.lower().split()) in body for tag, body in written), one


def test_herald_1_has_every_name_of_a_column_and_no_other(helps):
    rows = re.sub(r",\n +", ", ", helps["import"].partition("\nColumns ")[2])  # a row may go on in the next line
    listed = re.findall(r"(?m)^  (?:(\w+)|\(if no login\)) +(.*)$", rows)
    written = re.findall(r"(?m)^ {6}(\w+) {2,}(.*)$", "\n".join(parts("herald.1")["IMPORT FILES"]))
    names = {what: names.replace("; otherwise:", ",") for what, names in written}
    assert names == {what: names for what, names in listed if what} | {"login": f"{listed[0][1]}, {listed[-1][1]}"}


def test_herald_1_has_every_exit_status(helps):
    assert_same_statuses("herald.1", helps["options"])
    source = (ROOT / "src/cli/say.h").read_text()
    assert [int(number) for number in re.findall(r"EXIT_\w+ = (\d+)", source)] == list(statuses_in("herald.1"))


def test_herald_1_has_every_variable_of_herald_s_own():
    source = "".join(path.read_text() for path in (ROOT / "src" / "cli").rglob("*.c"))
    written = re.findall(r"(?m)^(HERALD_\w+)", "\n".join(parts("herald.1")["ENVIRONMENT"]))
    assert sorted(written) == sorted(set(re.findall(r'(?:getenv|variable)\("(HERALD_\w+)"\)', source)))
