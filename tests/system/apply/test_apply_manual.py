"""Runs docs/admin/site-file.md as written. tests/packaging/test_container.py runs its command for Docker Compose."""

import os
import re
import shutil
import subprocess
import textwrap

import pytest
from herald_harness import needs
from herald_harness.clock import Deadline
from herald_harness.command import command_environment, herald
from herald_harness.daemons import code_block
from herald_harness.openid import App, Provider, User
from herald_harness.pages import ROOT, blocks_of, seen
from herald_harness.site_files import Site

PAGE = "admin/site-file.md"


@pytest.fixture
def site(start, home):
    shutil.copy(ROOT / "examples/production/site.yaml", home)
    return Site(start(), home)


def shell(site, script):
    env = command_environment(site.home, PATH=f"{herald().parent}:{os.environ['PATH']}", HERALD_DATA=str(site.server.directory))
    done = subprocess.run(["bash", "-ec", script], cwd=site.home, env=env, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, check=False, timeout=Deadline().seconds * 4)
    assert done.returncode == 0, done.stdout + done.stderr
    for path in (site.home / "secrets").iterdir():
        assert path.read_text().strip() not in done.stdout + done.stderr + site.server.log_text()
    return done.stdout


def secret_of(site, name):
    return (site.home / "secrets" / name).read_text().strip()


def role_in_grafana(site, provider):
    grafana = App("grafana", secret_of(site, "grafana"), "https://grafana.example.org/login/generic_oauth")
    cookie = provider.sign_in(User("", "ida", secret_of(site, "ida")))
    return provider.verify(provider.tokens(grafana, cookie)["id_token"])["role"]


def check_supplied_secrets(site):
    provider, token = Provider(site.server), secret_of(site, "prometheus")
    assert role_in_grafana(site, provider) == "Admin"
    assert provider.request("POST", f"/hooks/{secret_of(site, 'alerts')}", {"text": "disk full"}).status == 200
    assert b"disk full" in provider.request("GET", "/v1/messages?to=ops", user=("ida", secret_of(site, "ida"))).body
    assert provider.request("GET", "/metrics").status == 401
    assert provider.request("GET", "/metrics", token=token).status == 200
    assert provider.request("GET", "/v1/identities", token=token).status == 403
    return provider


@pytest.mark.quick
def test_the_commands_print_what_the_page_shows_and_an_edited_role_reaches_the_token(site):
    blocks = list(blocks_of((ROOT / "docs" / PAGE).read_text()))
    for commands, output in blocks[0:2], blocks[2:4]:
        assert seen("…\n" + output.text.rstrip(), shell(site, commands.text).splitlines())
    provider = check_supplied_secrets(site)
    assert "app grafana: changed claims" in shell(site, "sed -i s/Admin/Editor/ site.yaml; cd /; herald apply ~/site.yaml")
    assert role_in_grafana(site, provider) == "Editor"


@needs.mark(needs.program, "ansible-playbook")
@pytest.mark.parametrize("with_check", [False, pytest.param(True, marks=pytest.mark.long)])
def test_the_ansible_tasks_set_the_site_up_and_then_change_nothing(site, tmp_path, with_check):
    def changed_tasks(option=""):
        output = shell(site, f"ansible-playbook -v --diff -i localhost, -c local play.yaml {option}")
        return int(re.search(r"ok=2 +changed=(\d)", output)[1])
    tasks = code_block(PAGE, "yaml").replace("/etc/herald", str(tmp_path))
    variables = f"ansible_python_interpreter: python3, ansible_pipelining: true, ansible_remote_tmp: {tmp_path}/ansible"
    (site.home / "play.yaml").write_text(
        f"- hosts: all\n  gather_facts: false\n  vars: {{{variables}}}\n  tasks:\n{textwrap.indent(tasks, '  ')}")
    shell(site, code_block(PAGE, "sh", "(umask").replace("herald apply site.yaml", ""))
    assert changed_tasks() == 2
    check_supplied_secrets(site)
    revision = site.revision()
    assert changed_tasks() == 0
    assert site.revision() == revision
    if with_check:
        site.by_hand("group", "remove", "family", "tom")
        assert changed_tasks("--check") == 1 and site.state()["groups"]["family"] == ["ida"]
