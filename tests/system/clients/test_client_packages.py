"""The npm and Python packages install outside the checkout, and run the programs of their READMEs and of the manual."""

import os
import re
import shutil
import subprocess
import sys
from types import SimpleNamespace

import pytest
from herald_harness import eventually, needs
from herald_harness.browser import Driver
from herald_harness.chat_page import GENERAL, Chat
from herald_harness.client_libraries import Setup, manual_program
from herald_harness.command import command_environment, herald
from herald_harness.example_site import StaticSite, confirm_at_herald, sign_in_at_herald
from herald_harness.mail_requests import add_user
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import HOUR, MissedSite
from herald_harness.openid import App, Provider
from herald_harness.places import WallClock
from herald_harness.push import PushService, settle
from herald_harness.server import ROOT, reserve_port

MANUAL = (ROOT / "docs" / "develop/clients.md").read_text()
SOURCES = pytest.mark.parametrize("source", ["archive", pytest.param("git", marks=pytest.mark.long)])


def run(*command, cwd, env=None):
    done = subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True, timeout=240, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


def tool(*command):
    fetched = subprocess.run([ROOT / "tests" / "house" / command[0], *command[1:]], capture_output=True, text=True, check=False)
    if fetched.returncode != 0:
        print(fetched.stderr)
        pytest.skip("a tool from npm is unavailable")
    return fetched.stdout.strip()


@pytest.fixture
def repository(tmp_path):
    """A git repository with the packages as they are now, committed or not."""
    folder = tmp_path / "repository"
    shutil.copytree(ROOT / "clients", folder / "clients", symlinks=True)
    shutil.copytree(ROOT / "examples", folder / "examples", symlinks=True)
    for name in ("package.json", "LICENSE", "README.md", ".gitignore"):
        shutil.copy(ROOT / name, folder)
    shutil.copytree(ROOT / "scripts", folder / "scripts")
    for words in ("init -b main", "add --all", "-c user.name=test -c user.email=test@example.org commit --message=test"):
        run(needs.program("git"), *words.split(), cwd=folder)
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


def install_npm(repository, project, source):
    """Returns the folder of the installed package."""
    needs.program("node")
    (project.parent / "bin").mkdir()
    wrapper = project.parent / "bin" / "npm"
    wrapper.write_text(f"""#!/bin/sh
        exec node '{tool('npm-tool', 'npm')}/bin/npm-cli.js' --offline --cache='{project.parent}/cache' "$@"\n""")
    wrapper.chmod(0o755)
    wanted = re.search(r"(?m)^npm install (.*)$", MANUAL)[1].replace("COMMIT", "main")
    wanted = wanted.replace("REPOSITORY", repository.as_uri())
    if source == "archive":
        wanted = repository / run("env", f"PATH={wrapper.parent}:{os.environ['PATH']}", "./scripts/npm-pack", cwd=repository)
    (project / "package.json").write_text('{"type": "module"}')
    run(wrapper, "install", wanted, cwd=project)
    return project / "node_modules" / "herald-client"


def install_python(repository, project, source):
    """Returns the interpreter that has the package."""
    for name in "build", "pip", "setuptools":
        needs.module(name)
    wanted = re.search(r'(?m)^pip install "(.*)"$', MANUAL)[1].replace("COMMIT", "main")
    wanted = wanted.replace("REPOSITORY", repository.as_uri())
    if source == "archive":
        run(sys.executable, "-m", "build", "--no-isolation", "--outdir", project, "clients/python", cwd=repository)
        wanted = next(project.glob("*.whl"))
    # The system's setuptools and aiohttp stand in for those of a package index.
    run(sys.executable, "-m", "venv", "--system-site-packages", "--without-pip", "venv", cwd=project)
    python = project / "venv" / "bin" / "python"
    run(python, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-cache-dir", wanted, cwd=project)
    return python


def readme_examples(readme, language, address):
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", readme.replace("http://127.0.0.1:3781", address))


def example(setup, name):
    return manual_program(name, setup.direct)


def start_program(setup, project, *command):
    process = subprocess.Popen(command, cwd=project, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    setup.start.keep(SimpleNamespace(close=lambda: (process.kill(), process.wait())))
    return process


def check_bot(setup):
    online = f"/v1/groups/{setup.groups['7b']}/members?online=true"
    eventually(lambda: setup.request("GET", online, user=setup["bob"].user)["members"], "the bot has subscribed", 60)
    for room in ("to=7b", "with=pingbot"):
        setup.post("bob", "ping", room)
        eventually(lambda: setup.stored(room) == ["bob: ping", "pingbot: pong"], "the bot answers in the same room")


@SOURCES
def test_the_npm_package_installs_and_runs_the_bot(setup, repository, project, source):
    installed = install_npm(repository, project, source)
    assert {path.name for path in installed.rglob("*") if path.is_file()} == {
        "LICENSE", "README.md", "herald.d.ts", "herald.js", "package.json"}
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
        Herald.authorize("https://example.org", { client: "board" }).then((page) => page.edit({ id: 1, to: "7b" }, "text"));
        // @ts-expect-error
        Herald.authorize("https://example.org", {});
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
    python = install_python(repository, project, source)
    shutil.rmtree(repository)
    assert list((project / "venv").rglob("herald/py.typed")) and list((project / "venv").rglob("herald_client*/licenses/LICENSE"))
    (project / "bot.py").write_text(example(setup, "python"))
    start_program(setup, project, python, "bot.py")
    check_bot(setup)
    metadata = next((project / "venv").rglob("herald_client*/METADATA")).read_text()
    blocking, asynchronous = readme_examples(metadata, "python", setup.direct)
    assert start_program(setup, project, python, "-uc", blocking).stdout.readline() == "Page 12, please.\n"
    assert run(python, "-c", asynchronous, cwd=project) == "Page 12, please."


def run_as_admin(server, home, commands, origin):
    """Runs printed commands on the server's machine, for a page at this origin."""
    environment = command_environment(home, PATH=f"{herald().parent}:{os.environ['PATH']}", HERALD_DATA=str(server.directory))
    # Without --data, `user add` prefers a server at the default address, which may be that of another test.
    commands = 'herald() { command herald "$@" --data "$HERALD_DATA"; }\n' + commands
    return run("sh", "-ec", commands.replace("http://localhost:8000", origin), cwd=home, env=environment)


@pytest.mark.long
@SOURCES
def test_the_examples_of_the_npm_readme_run(start, setup, home, repository, project, source):
    installed = install_npm(repository, project, source)
    if source == "git":  # scripts/npm-pack explains why the server's README remains.
        assert "](clients/javascript/README.md)" in (installed / "README.md").read_text()
        installed /= "clients/javascript"
    readme = (installed / "README.md").read_text()
    (program,), (commands,), (page,) = (readme_examples(readme, kind, setup.direct) for kind in ("javascript", "sh", "html"))
    (project / "main.js").write_text(program)
    assert start_program(setup, project, "node", "main.js").stdout.readline() == "Page 12, please.\n"
    (project / "index.html").write_text(page)
    origin = start.keep(StaticSite(project)).origin
    run_as_admin(setup.server, home, commands, origin)
    window = start.keep(Driver()).open(origin)
    sign_in_at_herald(window, "carol", "her password")
    confirm_at_herald(window)
    window.reads("Page 12, please.")


@pytest.mark.long
@SOURCES
def test_the_sensor_feeds_the_dashboard_and_disturbs_nobody(start, home, tmp_path, monkeypatch, repository, project, source):
    install_npm(repository, project, source)
    python = install_python(repository, project, source)
    shutil.rmtree(repository)
    clock, smtp, push = WallClock(tmp_path), start.keep(MailServer(tmp_path)), start.keep(PushService())
    listener = f"127.0.0.1:{reserve_port()}"
    address, origin = f"http://{listener}", start.keep(StaticSite(project)).origin
    server = start(env=clock.env, http=listener, address=address, push_origins=push.origin, **smtp.options())
    site = MissedSite(server, smtp, clock.jump)
    carol = add_user(site, login="carol")
    output = run_as_admin(server, home, manual_program("climate", address), origin)
    monkeypatch.setenv("SENSOR_SECRET", re.findall(r"(?m)^client_secret\W+(\S+)$", output)[-1])
    (project / "index.html").write_text(manual_program("dashboard", address))
    sensor = start_program(SimpleNamespace(start=start), project, python, "-c", manual_program("sensor", address))
    driver = start.keep(Driver())
    dashboard = driver.open(f"{origin}/?floor=2#chart")
    sign_in_at_herald(dashboard, *carol.basic)
    confirm_at_herald(dashboard)

    def measure(celsius):
        print(celsius, file=sensor.stdin, flush=True)
        dashboard.reads(f"{celsius} °C")

    measure(20.5)
    dashboard.reload()
    confirm_at_herald(dashboard)
    dashboard.reads("20.5 °C")
    assert dashboard.run("return location.href") == f"{origin}/?floor=2#chart"
    site.advance(HOUR + 60)  # The tokens of both programs expire.
    dashboard.wait("performance.getEntriesByName(a[0]).length === 2", f"{address}/oauth/token")
    measure(21.5)

    def mention():
        """A room without `--notify none` would report a mention even at its default level."""
        token = Provider(server).client_token(App("sensor", os.environ["SENSOR_SECRET"], "")).json["access_token"]
        return site.request("POST", "/v1/activities?to=climate", {"text": "@carol, it is warm."}, token=token).json["id"]

    def notifications(celsius):
        """Counts carol's pushes and e-mails. Only users without push get e-mails, so each kind needs its own reading."""
        phone = push.subscribe(server, carol.basic)
        measure(celsius)
        settle(server, mention())
        assert phone.request("DELETE", "/v1/sessions/self").status == 204
        measure(celsius + 1)
        mention()
        site.settle()
        return len(phone.requests()), *site.received(carol)

    assert notifications(22.5) == (0, 0)
    chat = Chat(driver.open(address), {"carol": SimpleNamespace(user=carol.basic)}).sign_in("carol")
    chat.counts()
    assert not chat.run("return document.title").startswith("(")
    chat.go("about:blank")

    run_as_admin(server, home, "herald group options climate --notify mentions", origin)
    assert notifications(24.5) == (1, 1)
    chat.go(f"{address}/#stream?room={GENERAL}")
    chat.counts(climate=10)
    chat.wait("document.title.startsWith('(')")
