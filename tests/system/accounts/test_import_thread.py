"""Tests that POST /v1/import parses outside the event loop. The tests pause the import thread in place of a slow file."""

import contextlib
import select
import signal
import socket
import struct

import pytest
from herald_harness import Http, admin, eventually, frozen, new_name
from herald_harness.http import encode_request
from herald_harness.workbooks import inline, ods, paragraphs, xlsx

WORKBOOKS_MAX = 8


class Imports:
    """Imports into a server with one worker. `other` is another client of that worker."""

    def __init__(self, server, stack):
        self.server, self.stack, self.token = server, stack, admin(server)
        self.other = stack.enter_context(Http(server))
        assert self.send("file=users.csv", b"login\n").answer().status == 200  # The thread gets its name at first use.

    def send(self, query, content):
        """Returns the connection after the worker has read the request and then served the other client."""
        http = self.stack.enter_context(Http(self.server))
        assert http.get("/health/live").status == 200
        http.send(encode_request("POST", "/v1/import?" + query, content, token=self.token))
        for _ in range(2):
            assert self.other.get("/health/live").status == 200
        return http

    def has(self, login):
        return self.other.get(f"/v1/identities?login={login}", token=self.token).status == 200


@pytest.fixture
def stack():
    with contextlib.ExitStack() as connections:
        yield connections


@pytest.fixture
def imports(start, stack):
    return Imports(start(shards=1), stack)


def sheet(*logins):
    return ods("".join(f"<t:table-row>{paragraphs(text)}</t:table-row>" for text in ("login", *logins)))


def each_format():
    return {"ods": sheet(new_name()), "xlsx": xlsx(f"<row>{inline('login')}</row><row>{inline(new_name())}</row>")} | {
        extension: text.replace("LOGIN", new_name()).encode() for extension, text in {
            "csv": "login\nLOGIN\n", "json": '[{"login":"LOGIN"}]', "ldif": "dn: uid=LOGIN\nuid: LOGIN\n",
            "yml": "users:\n  LOGIN:\n    displayname: Ida\n",
            "htpasswd": "LOGIN:$apr1$pepper12$Xj4T3bTugGHJgrFdwjKiw/\n"}.items()}


@pytest.mark.open
def test_requests_and_password_checks_are_served_while_files_are_parsed(imports):
    with frozen(imports.server, "import"):
        waiting = [imports.send(f"file=users.{extension}&{mode}", content)
                   for mode in ("preview=true", "preview=false", "update=true") for extension, content in each_format().items()]
        assert imports.server.registers("ida", "Tulip-4471")
        assert imports.other.get("/v1/groups", user=("ida", "Tulip-4472")).status == 401
        assert not select.select([http.sock for http in waiting], [], [], 0)[0]
    assert [http.answer().json["made"] for http in waiting] == [1] * len(waiting)


def test_simultaneous_files_of_many_batches_keep_their_lines(imports):
    with frozen(imports.server, "import"):
        waiting = {count: imports.send("preview=true&update=true", sheet(*(f"u{i}" for i in range(count)), "not valid"))
                   for count in (255, 256, 900)}
    for count, http in waiting.items():
        result = http.answer().json
        assert result["made"] == count and [line["line"] for line in result["lines"]] == [count + 2]


def test_a_reset_ends_an_import_and_frees_its_place(imports):
    with frozen(imports.server, "import"):
        half_closed, *reset = [imports.send("file=users.ods", sheet(f"u{i}")) for i in range(WORKBOOKS_MAX)]
        refused = imports.send("file=users.ods", sheet("late")).answer()
        assert refused.status == 503 and "too many imports" in refused.json["detail"]
        half_closed.sock.shutdown(socket.SHUT_WR)
        for http in reset:
            http.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            http.close()
    assert half_closed.answer().json["made"] == 1
    assert imports.send("file=users.ods", sheet("late")).answer().json["made"] == 1
    assert not any(imports.has(f"u{i}") for i in range(1, WORKBOOKS_MAX))
    with frozen(imports.server, "import"):
        waiting = [imports.send("preview=true", sheet("ida")) for _ in range(WORKBOOKS_MAX)]
    assert all(http.answer().status == 200 for http in waiting)


def test_a_stopping_server_refuses_the_imports_that_it_is_parsing(start, stack):
    imports = Imports(start(shards=1, drain_timeout="60s"), stack)
    with frozen(imports.server, "import"):
        waiting = [imports.send(f"preview={preview}", sheet(*range(300))) for preview in ("true", "false")]
        imports.server.signal(signal.SIGTERM)
        imports.other.ends()
    assert [http.answer().status for http in waiting] == [503, 503]
    stack.close()
    assert imports.server.wait_exit() == 0


@pytest.mark.long
def test_a_cluster_node_serves_and_replicates_while_it_parses(cluster, stack):
    first, second = (Imports(node, stack) for node in cluster.members[1:])
    with frozen(first.server, "import"):
        waiting = first.send("file=users.ods", sheet("ida", "jon"))
        assert second.send("file=users.ods", sheet("jon")).answer().json["made"] == 1
        eventually(lambda: first.has("jon"), "the parsing node has the other node's user")
    assert waiting.answer().json["made"] == 1
    eventually(lambda: second.has("ida"), "the other node has the imported user")
