"""The npm and Python packages install outside the checkout, and run the programs of docs/develop/clients.md."""

import json
import re
import shutil
import subprocess
import sys
import tomllib
from types import SimpleNamespace

import pytest
from herald_harness import eventually
from herald_harness.client_libraries import Setup, manual_program
from herald_harness.server import ROOT

MANUAL = (ROOT / "docs" / "develop/clients.md").read_text()
SOURCES = pytest.mark.parametrize("source", ["archive", pytest.param("git", marks=pytest.mark.long)])


def run(*command, cwd):
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=240, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


def tool(*command):
    fetched = subprocess.run([ROOT / "tests" / "house" / command[0], *command[1:]], capture_output=True, text=True, check=False)
    if fetched.returncode != 0:
        pytest.skip(f"a tool from npm is unavailable: {fetched.stderr.strip()[-500:]}")
    return fetched.stdout.strip()


@pytest.fixture
def repository(tmp_path):
    """A git repository with the packages as they are now, committed or not."""
    folder = tmp_path / "repository"
    shutil.copytree(ROOT / "clients", folder / "clients", symlinks=True)
    shutil.copytree(ROOT / "examples", folder / "examples", symlinks=True)
    for name in ("package.json", "LICENSE", "README.md", ".gitignore"):
        shutil.copy(ROOT / name, folder)
    for words in ("init -b main", "add --all", "-c user.name=test -c user.email=test@example.org commit --message=test"):
        run("git", *words.split(), cwd=folder)
    return folder


@pytest.fixture
def project(tmp_path):
    (tmp_path / "project").mkdir()
    return tmp_path / "project"


@pytest.fixture
def setup(start, monkeypatch):
    setup = Setup(start, "carol", "pingbot")
    setup.change("carol", password="her password")
    monkeypatch.setenv("BOT_PASSWORD", setup.app_password("pingbot"))
    return setup


def example(setup, name):
    return manual_program(name, setup.direct)


def start_program(setup, project, *command):
    process = subprocess.Popen(command, cwd=project, stdout=subprocess.PIPE, text=True)
    setup.start.keep(SimpleNamespace(close=lambda: (process.kill(), process.wait())))
    return process


def check_bot(setup):
    online = f"/v1/groups/{setup.groups['7b']}/members?online=true"
    eventually(lambda: setup.request("GET", online, user=setup["bob"].user)["members"], "the bot has subscribed", 60)
    for room in ("to=7b", "with=pingbot"):
        setup.post("bob", "ping", room)
        eventually(lambda: setup.stored(room) == ["bob: ping", "pingbot: pong"], "the bot answers in the same room")


def test_the_packages_have_the_version_of_the_server():
    version = re.search(r"version: '([\d.]+)'", (ROOT / "meson.build").read_text())[1]
    assert json.loads((ROOT / "package.json").read_text())["version"] == version
    assert tomllib.loads((ROOT / "clients/python/pyproject.toml").read_text())["project"]["version"] == version


@SOURCES
def test_the_npm_package_installs_and_runs_the_bot(setup, repository, project, source):
    npm = ["node", f"{tool('npm-tool', 'npm')}/bin/npm-cli.js", "--offline", f"--cache={project.parent / 'cache'}"]
    wanted = re.search(r"(?m)^npm install (.*)$", MANUAL)[1].replace("COMMIT", "main")
    wanted = wanted.replace("REPOSITORY", repository.as_uri())
    (project / "package.json").write_text('{"type": "module"}')
    run(*npm, "install", repository / run(*npm, "pack", cwd=repository) if source == "archive" else wanted, cwd=project)
    installed = project / "node_modules" / "herald-client"
    assert sorted(path.name for path in installed.rglob("*") if path.is_file()) == [
        "LICENSE", "README.md", "herald.d.ts", "herald.js", "package.json"]
    shutil.rmtree(repository)
    (project / "bot.js").write_text(example(setup, "javascript"))
    bot = start_program(setup, project, "node", "bot.js")
    check_bot(setup)
    if source == "git":
        return check_typescript(setup, project)
    bot.kill()
    check_resuming_bot(setup, project)


def check_resuming_bot(setup, project):
    (project / "bot.js").write_text(example(setup, "resuming"))
    bot, cursor = start_program(setup, project, "node", "bot.js"), project / "cursor"
    saved = eventually(lambda: cursor.exists() and cursor.read_text(), "the bot saves its starting cursor", 60)
    for count in (1, 2):  # The second run repeats the first message, as after a crash before the cursor was saved.
        bot.kill()
        bot.wait()
        cursor.write_text(saved)
        setup.post("bob", "ping", "to=8a")
        bot = start_program(setup, project, "node", "bot.js")
        eventually(lambda: setup.stored("to=8a") == ["bob: ping", "pingbot: pong"] * count, "the bot catches up", 60)


def check_typescript(setup, project):
    (project / "follow.ts").write_text(example(setup, "typescript"))
    (project / "typed-bot.ts").write_text(example(setup, "javascript") + """
        declare const process: { env: Record<string, string | undefined> };
        herald.subscribe({ room: (message) => [herald.react(message, "👍"), herald.react(message.id, "👍")] });
        herald.upload(new Uint8Array(1), { name: "zero" });
        // @ts-expect-error
        herald.publish(12);""")
    modules = tool("npm-tree", "client-generator")
    run("node", f"{modules}/typescript/bin/tsc", "--strict", "--target", "es2022", "--module", "nodenext",
        "follow.ts", "typed-bot.ts", cwd=project)
    lines = start_program(setup, project, "node", "follow.js").stdout
    assert [lines.readline() for _ in range(2)] == ["ping\n", "pong\n"]
    last = sorted(lines.readline() for _ in range(2))
    assert last == ["I am up to date.\n", f"Stored as {setup.messages()[-1]['id']}.\n"]


@SOURCES
def test_the_python_package_installs_and_runs_the_bot(setup, repository, project, source):
    wanted = re.search(r'(?m)^pip install "(.*)"$', MANUAL)[1].replace("COMMIT", "main")
    wanted = wanted.replace("REPOSITORY", repository.as_uri())
    if source == "archive":
        run(sys.executable, "-m", "build", "--no-isolation", "--outdir", project, "clients/python", cwd=repository)
        wanted = next(project.glob("*.whl"))
    # The system's setuptools and aiohttp stand in for those of a package index.
    run(sys.executable, "-m", "venv", "--system-site-packages", "--without-pip", "venv", cwd=project)
    python = project / "venv" / "bin" / "python"
    run(python, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-cache-dir", wanted, cwd=project)
    shutil.rmtree(repository)
    assert list((project / "venv").rglob("herald/py.typed")) and list((project / "venv").rglob("herald_client*/licenses/LICENSE"))
    (project / "bot.py").write_text(example(setup, "python"))
    start_program(setup, project, python, "bot.py")
    check_bot(setup)
