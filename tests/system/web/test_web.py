"""The page at / as what it is over HTTP: files, how they may be kept, and what they may do."""

import gzip
import json
import re
import shutil
import subprocess
import sys
from types import SimpleNamespace

import pytest
from herald_harness import control, needs, reserve_port
from herald_harness.browser import Driver
from herald_harness.http import Http, admin
from herald_harness.server import ROOT

FIRST_LOAD_MOST = 120_000  # The bytes of an admin's page and its files, as they are sent.
OLDEST_BROWSERS = "chrome100,firefox98,safari15.4"  # For signing in, as docs/faq.md says.
PACK = [sys.executable, "-B", ROOT / "src/web/pack.py", "esbuild"]
# Without these parts, an address names a file on its own. The login page has copies of some modules.
VERSION = re.compile(r"(?:\.[0-9a-f]{16}(?=\.)|(?<=/web/)login_)")


@pytest.fixture
def http(shared):
    with Http(shared) as connection:
        yield connection


def files(http, *starts):
    """Returns the response for each file that the pages, or the given files, load directly or indirectly."""
    found, waiting = {}, [*starts] or ["/", "/signin", "/sw.js"]
    while waiting:
        path = waiting.pop()
        if path in found:
            continue
        found[path] = http.request("GET", path, check=False)
        assert found[path].status == 200, path
        text = found[path].body.decode(errors="replace")
        waiting += ["/" + name for name in re.findall(r'(?:src|href)="(web/[^"]*)"', text)]
        waiting += ["/web/" + name for name in re.findall(r'"\./([^"]+\.(?:js|css))"', text)]
    return found


def test_the_page_is_whole(http):
    released = [VERSION.sub("", path) for path in files(http)]
    found = files(http, *released)
    assert http.request("GET", "/web/herald.js", check=False).body == (ROOT / "examples" / "herald.js").read_bytes()
    served = {name for name in (path.name for path in (ROOT / "src" / "web").rglob("*")) if re.search(r"\.(js|css|svg)$", name)}
    assert served <= {path.rpartition("/")[2] for path in found}, "files that nothing asks for"


@pytest.mark.parametrize("page", ["/", "/signin"])
def test_a_page_defines_the_animations_that_it_uses(http, page):
    sheets = re.findall(r'href="(web/[^"]*\.css)"', http.request("GET", page, check=False).body.decode())
    styles = "".join(http.request("GET", f"/{sheet}", check=False).body.decode() for sheet in sheets)
    used = set(re.findall(r"animation: ?([\w-]+)", styles))
    assert used and used <= set(re.findall(r"@keyframes ([\w-]+)", styles))


@pytest.mark.open
def test_the_first_load_is_small_and_leaves_out_the_admin_pages(start):
    server = start()
    with Http(server) as http:
        assert http.request("POST", "/v1/identities", {"login": "mara", "password": "harbour at dawn"}).status == 201
    assert control(server, command="admin_add", login="mara")["ok"]
    with Driver() as driver:
        window = driver.open(f"http://127.0.0.1:{server.http_port}/")
        window.type("[name=login]", "mara")
        window.type("[name=password]", "harbour at dawn")
        window.press("Sign in")
        window.find("textarea")
        window.wait("performance.getEntriesByType('resource').some(({ name }) => name.endsWith('/v1/servers'))")
        loaded = dict(window.run("""return performance.getEntries().filter((one) => one.encodedBodySize)
            .map((one) => [new URL(one.name).pathname, one.encodedBodySize])"""))
        loaded = {VERSION.sub("", path): size for path, size in loaded.items()}
        assert {"/", "/web/app.js", "/web/herald.css"} <= loaded.keys()
        assert sum(loaded.values()) < FIRST_LOAD_MOST, loaded
        assert not [path for path in loaded if re.search(r"/web/(users?|groups|settings|servers|health|import|panel)\.", path)]
        window.press("Users")
        window.find(".admin .head")
        assert window.run("return getComputedStyle(document.querySelector('.admin .head')).display") == "flex"


def test_the_pages_leave_out_the_code_flow_of_applications(http):
    assert not [path for path, response in files(http).items() if b"code_verifier" in response.body]


def is_too_new(code, kind):
    """Returns whether the code has a lookbehind, or other syntax that esbuild would rewrite for the oldest browsers."""
    # These browsers have \p{...}, although esbuild would rewrite it for them.
    command = ["esbuild", f"--loader={kind}", "--supported:regexp-unicode-property-escapes=true"]
    old, new = (subprocess.check_output([*command, f"--target={target}"], input=code) for target in (OLDEST_BROWSERS, "esnext"))
    return old != new or bool(re.search(rb"\(\?<[=!]", code))


@pytest.mark.parametrize("code, kind", [
    (b'RegExp("(?<!a)b")', "js"), (b"/a/v", "js"), (b"class A { static { b() } }", "js"), (b"a { & b { top: 0 } }", "css")])
def test_newer_syntax_is_recognized(code, kind):
    assert is_too_new(code, kind)


def test_the_served_files_for_signing_in_have_no_newer_syntax(http):
    served = files(http, "/signin") | {path: response for path, response in files(http, "/").items()
                                       if re.match(r"/web/(app|signup|my_apps|account_\w+)\.", path)}
    code = {VERSION.sub("", path): response.body for path, response in served.items() if path.endswith((".js", ".css"))}
    assert {"/web/authorize.js", "/web/passkey.js", "/web/theme.js", "/web/app.js", "/web/herald.css"} <= code.keys()
    assert [path for path in code if is_too_new(code[path], path.rpartition(".")[2])] == []


def test_a_browser_is_told_to_run_nothing_but_the_page_s_own_scripts(http):
    for path, answer in files(http).items():
        policy = answer.header("content-security-policy")
        assert "default-src 'none'" in policy and "script-src 'self';" in policy, path
        assert "frame-ancestors 'none'" in policy and "require-trusted-types-for 'script'" in policy, path
        assert answer.header("x-content-type-options") == "nosniff", path
        assert "unsafe" not in policy and policy.endswith("; trusted-types service-worker")


def test_what_a_browser_has_is_not_sent_again(http):
    first = http.request("GET", "/web/herald.css", check=False)
    assert first.header("cache-control") == "no-cache"
    tag = first.header("etag")
    again = http.request("GET", "/web/herald.css", if_none_match=f'"another", W/{tag}', check=False)
    assert again.status == 304 and again.header("etag") == tag
    assert http.request("GET", "/web/herald.css", if_none_match='"another"', check=False).status == 200
    assert http.request("HEAD", "/", check=False).status == 200


def test_the_manifest_has_the_current_site_name(start):
    server, path, name = start(open="no"), "/web/manifest.webmanifest", 'Zürich <b>\\","start_url":"/other'
    with Http(server) as http:
        first = http.request("GET", path, check=False)
        assert json.loads(first.body)["name"] == "Herald"
        assert http.request("GET", path, if_none_match=first.header("etag"), check=False).status == 304
        assert http.request("PUT", "/v1/settings/herald.name", name.encode(), token=admin(server)).status < 300
        renamed = http.request("GET", path, if_none_match=first.header("etag"), accept_encoding="gzip", check=False)
        assert json.loads(renamed.body) == json.loads(first.body) | {"name": name, "short_name": name}


def test_only_addresses_with_a_version_are_immutable(http):
    for path, answer in files(http).items():
        if path in ("/", "/signin", "/sw.js", "/web/manifest.webmanifest"):
            assert answer.header("cache-control") == "no-cache"
            continue
        assert answer.header("cache-control") == "max-age=31536000, immutable", path
        assert http.request("GET", VERSION.sub("", path), check=False).header("cache-control") == "no-cache"
        other = http.request("GET", re.sub("[0-9a-f]{16}", "0123456789abcdef", path), check=False)
        assert (other.status, other.header("cache-control")) == (404, "no-store")


def test_each_file_is_compressed_and_has_a_tag_for_each_encoding(http):
    for path, plain in (files(http) | files(http, "/web/herald.js")).items():
        if len(plain.body) < 1000 or path.endswith(".png"):
            continue
        packed, head = (http.request(method, path, accept_encoding="gzip", check=False) for method in ("GET", "HEAD"))
        assert (plain.header("content-encoding"), packed.header("content-encoding")) == (None, "gzip"), path
        assert gzip.decompress(packed.body) == plain.body and packed.header("etag") != plain.header("etag")
        for name in ("content-encoding", "content-length", "etag"):
            assert head.header(name) == packed.header(name)
        same, other = (http.request("GET", path, accept_encoding=coding, if_none_match=packed.header("etag"), check=False)
                       for coding in ("gzip", "identity"))
        assert (same.status, other.status, other.body) == (304, 200, plain.body)
        for answer in (plain, packed, head, same):
            assert "Accept-Encoding" in answer.header("vary")


def test_accept_encoding_decides_whether_a_file_is_compressed(http):
    allowed = ["gzip, deflate, br, zstd", "br,GZip", "x-gzip", "*", "gzip;q=0.001", "gzip ; Q=1.000", "*;q=0, gzip",
               "identity;q=0.45, gzip;q=0.5", ",,gzip,"]
    refused = ["", "br", "identity", "gzip;q=0", "gzip; q=0.000", "gzip;q=0, *", "*;q=0", "gzipped", "gzip;q=0.5, identity",
               "gzip;q=0.5, *", "gzip;q=", "gzip;q=high", "gzip;q=0.x", ";"]
    for value in allowed + refused:
        answer = http.request("GET", "/web/herald.css", accept_encoding=value, check=False)
        assert (answer.status, answer.header("content-encoding")) == (200, "gzip" if value in allowed else None), value


def pack(folder, **edits):
    """Packs a copy of the web UI, after appending text to the named modules. Returns the process and the table."""
    for name in "src/web", "clients/javascript":
        shutil.copytree(ROOT / name, folder / name, dirs_exist_ok=True)
    web = folder / "src" / "web"
    sources = [web / name for name in re.findall(r"(?m)^    '(.*)',$", (web / "meson.build").read_text())]
    for source in sources:
        source.write_bytes(source.read_bytes() + edits.get(source.name.removesuffix(".js"), "").encode())
    done = subprocess.run([*PACK, folder / "out.c", *sources], capture_output=True, text=True, check=False)
    return done, (folder / "out.c").read_text() if done.returncode == 0 else ""


def test_packing_changes_no_text_except_for_the_paths_of_packed_files(tmp_path):
    texts = ['"../docs/help.html"', '"../docs/index.html"', "`first\n  // second\n\n/** third */\nif (a) {\n${location}`"]
    _, table = pack(tmp_path, app=f'console.log({", ".join(texts)}, "./admin/health.js" + `#${{location}}`);\n')
    for version in "", VERSION.pattern:
        array = re.search(rf'\.name = "app{version}\.js".*?(bytes_\w+)', table)[1]
        code = bytes.fromhex(re.search(rf'{array}\[\] = "(.*)"', table)[1].replace("\\x", "")).decode()
        assert re.search(rf'{re.escape(",".join(texts))},["`]\./health{version}\.js', code), version


@pytest.mark.long
def test_a_changed_file_gets_a_new_address_and_so_do_the_files_that_refer_to_it(tmp_path):
    tables = [pack(tmp_path, **edits)[1] for edits in ({}, {}, {"health": "console.log();\n"})]
    assert tables[0] == tables[1], "the build is not reproducible"
    before, after = (dict(re.findall(r'\.name = "([^"]+)".*?(\w{32}).*immutable', table)) for table in tables[1:])
    kept = before.keys() & after.keys()
    assert all(before[name] == after[name] for name in kept)
    names = {VERSION.sub("", name) for name in kept}
    assert {"herald.css", "authorize.js"} <= names and not {"health.js", "app.js", "chat.js", "users.js"} & names


@pytest.mark.long
@pytest.mark.parametrize("edits, complaint", [
    ({"dom": "export let counter = 0;\n"}, "cannot join dom.js"),
    ({"dom": 'import { gate } from "./account/signin.js";\n'}, "break the cycle"),
    ({"health": 'import { nothing } from "./dom.js";\n'}, "dom.js does not export nothing"),
    ({"health": 'import("./dom.js");\n'}, "health.js refers to dom.js"),
    ({"health": "herald.pin();\n"}, "health.js calls pin()"),
    ({"herald": "function find() {\n  return this.history();\n}\n"}, "herald.js calls history()"),
    ({"passkey": 'import("./app.js");\n'}, "would start the web UI"),
    ({"health": "const = 1;\n"}, "health.js:"),
    ({"herald": "class Other {\n  edit() {\n  }\n}\n"}, "herald.js has changed"),
])
def test_the_build_refuses_modules_that_it_cannot_join(tmp_path, edits, complaint):
    done, _ = pack(tmp_path, **edits)
    assert done.returncode == 1 and complaint in done.stderr


def test_nothing_else_is_served(http):
    for path in ("/web/", "/web", "/web/pack.py", "/web/../web/herald.css", "/web/%2e%2e/index.html", "/index.html",
                 "/web/chat", "/web/chat/chat.js", "/web/chat/../herald.css"):
        assert http.request("GET", path, check=False).status == 404, path
    assert http.request("POST", "/", body={}, check=False).status == 405


def test_the_build_refuses_two_files_that_would_have_the_same_address(tmp_path):
    (tmp_path / "chat.js").touch()
    web = ROOT / "src" / "web"
    done = subprocess.run([*PACK, tmp_path / "out.c", web / "chat" / "chat.js", tmp_path / "chat.js"],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 1 and str(tmp_path / "chat.js") in done.stderr and not (tmp_path / "out.c").exists()


def test_a_server_can_do_without_the_page(start):
    with Http(start(web="no")) as http:
        assert http.request("GET", "/", check=False).status == 404
        assert http.request("GET", "/web/herald.js", check=False).status == 404
        assert http.request("GET", "/sw.js", check=False).status == 404
        assert http.request("GET", "/health/ready").status == 200


# --- examples/herald.js -------------------------------------------------------------------------------------------

PROGRAM = """
import { Herald } from "HERALD_JS";
const herald = new Herald("ADDRESS");
await herald.request("POST", "/v1/identities", { login: "lamp", password: "a secret" }).catch(() => {});
await herald.signIn("lamp", "a secret");
herald.subscribe({
  message: ({ activity }) => console.log("heard", activity.object.content),
  disconnected: () => console.log("cut"),
});
await herald.publish("on");
console.log("said on");
process.stdin.once("data", async () => {
  await herald.publish("off");
  await herald.signOut();
  process.exit();
});
"""


@pytest.mark.open
def test_a_program_says_and_hears_over_a_kill(start, tmp_path):
    options = {"listen": f"127.0.0.1:{reserve_port()}", "http": f"127.0.0.1:{reserve_port()}"}
    server = start(**options)
    program = PROGRAM.replace("HERALD_JS", str(ROOT / "examples" / "herald.js")).replace("ADDRESS", f"http://{options['http']}")
    (tmp_path / "lamp.mjs").write_text(program)
    assert server.http_port
    needs.program("node")
    node = subprocess.Popen(["node", tmp_path / "lamp.mjs"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    start.keep(SimpleNamespace(close=node.kill))
    assert [node.stdout.readline() for _ in range(2)] == ["heard on\n", "said on\n"]
    server.kill()
    assert node.stdout.readline() == "cut\n"
    node.stdin.write("off\n")
    node.stdin.flush()
    start.restart(server, **options)
    assert [line for line in node.stdout if line != "cut\n"] == ["heard off\n"]
    assert node.wait() == 0
