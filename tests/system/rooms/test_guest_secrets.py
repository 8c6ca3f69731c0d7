"""Calls every route and holds every kind of stream as a guest, and finds nothing that the guest was not given."""

import json
import uuid
from urllib.parse import quote

import pytest
from herald_harness import Http, Server, openapi
from herald_harness.guests import EMOJI, WORD, Firm
from herald_harness.http import basic, encode_request
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import ADDRESS, MissedSite
from herald_harness.openid import SAME_ORIGIN
from herald_harness.places import WallClock
from herald_harness.push import PushService, settle
from herald_harness.rooms import TABS
from herald_harness.route_table import routes
from herald_harness.sse import Reader
from herald_harness.websocket import WebSocket

GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"
ABSENT = "unheard-of"
# What a parameter can name. Every other parameter that takes any text gets WORD.
KINDS = {"user": "with as by login users members user member for_user", "room": "to name group", "file": "files id",
         "message": "thread fold before after since", "uuid": "uuid"}


def add_former_employee(firm):
    """Dana has used General and the open room, and has then become a guest and lost that room."""
    dana = firm.add_person("dana")
    firm.add_member(dana, firm.open, dana)
    firm.add_member(dana, firm.atlas, dana)
    for place, (origin, number) in zip(firm.hidden_places(), firm.messages[:2], strict=False):
        firm.say(dana, f"{place}&thread={number}", "a reply")
        firm.post_secret(f"{place}&thread={number}")
        firm.act(dana, "PUT", f"/v1/activities/{origin}/{number}/saved")
        firm.act(dana, "PUT", f"/v1/read?{place}", {"favorite": True})
        firm.act(dana, "PUT", f"/v1/read?{place}", {"unread": number})
        firm.act(dana, "PUT", f"/v1/notify?{place}", {"notify": "all"})
    firm.act(dana, "PUT", f"/v1/read?with={WORD}", {"favorite": True})
    firm.change_user(dana, guest=True)
    assert WORD in str(firm.get(dana, f"/v1/messages?to={firm.open}"))
    firm.act(firm.zelda, "DELETE", f"/v1/rooms/{firm.open}/members/{dana.uuid}")
    return dana


@pytest.fixture(scope="module")
def firm(tmp_path_factory):
    data = tmp_path_factory.mktemp("guests") / "data"
    server = Server(data)
    firm = Firm(server)
    firm.dana = add_former_employee(firm)
    firm.say(firm.ann, "to=@atlas", "the wiring plan for @carl")
    yield firm
    server.finish()


class Sweep:
    """Sends each request twice: with a hidden object, and with one that does not exist."""

    def __init__(self, firm, user, credentials):
        self.firm, self.user, self.credentials = firm, user, credentials
        self.http, self.statuses = Http(firm.server), set()
        absent_id = str(uuid.uuid4())
        rooms = [(one, absent_id) for one in (GENERAL, firm.open, firm.private, firm.group)]
        self.pairs = {
            "user": [(firm.zelda.uuid, absent_id), (WORD, ABSENT), (f"{WORD}@example.org", f"{ABSENT}@example.org")],
            "room": [*rooms, ("@general", f"@{ABSENT}"), (f"@{WORD}-open", f"@{ABSENT}"), (f"{WORD}es", ABSENT)],
            "file": [(firm.file, absent_id)],
            "message": [(str(number), str(number + 1)) for _, number in firm.messages[:2]],
            "uuid": [(firm.zelda.uuid, absent_id), (firm.boss.uuid, absent_id), *rooms]}

    def pairs_of(self, name):
        kind = next((kind for kind, names in KINDS.items() if name in names.split()), None)
        return self.pairs.get(kind, [(WORD, ABSENT)])

    def send(self, method, path, body, named=""):
        """Returns what must not depend on the object that the request names."""
        signs_out = (method, path) == ("DELETE", "/v1/sessions/self") and "Cookie" in self.credentials
        spare_session = {"Cookie": self.firm.sign_in(self.user)} if signs_out else {}
        self.http.send(encode_request(method, path, body, self.credentials | spare_session))
        response = self.http.head()
        is_stream = response.header("content-type") == "text/event-stream"
        if not is_stream:
            self.http.read_body(response, method)
        if is_stream or response.header("connection") == "close":
            self.http.close()
            self.http = Http(self.firm.server)
        self.statuses.add(response.status)
        headers = [header for header in response.headers if header[0] not in ("date", "herald-clock", "content-length")]
        text = f"{headers} {response.body}".replace(named or "\0", "NAMED")  # A response may repeat the request's value.
        self.firm.assert_secret(text, (method, path))
        return response.status, text if response.status >= 400 or method == "GET" else None  # A write returns new IDs.

    def compare(self, method, template, body, pairs):
        for hidden, absent in pairs:
            one, other = (self.send(method, template.replace("NAMED", quote(name, "@/")), body, name)
                          for name in (hidden, absent))
            # General's UUID is a constant, and a change of that group has rules of its own.
            request = method, template, hidden
            assert one == other or request == ("PATCH", "/v1/groups/NAMED", GENERAL), request

    def own_values(self, method, pattern):
        """Returns values for the path's parameters that the guest may know. Only a read names the guest's own account."""
        firm = self.firm
        own = firm.atlas if "/rooms/" in pattern else firm.suppliers if "/groups/" in pattern else \
            self.user.uuid if method == "GET" else firm.ann.uuid
        return {"uuid": own, "emoji": EMOJI, "proxy": "nginx", "file": "app.js", "origin": "log.rooms", "number": 1} | \
            dict.fromkeys(["session", "grant", "credential", "id", "member", "secret", "token"], uuid.uuid4()) | \
            dict.fromkeys(["key", "name", "app", "login"], ABSENT)

    def run(self, method, pattern):
        operation = openapi()["paths"].get(pattern, {}).get(method.lower(), {})
        content = next(iter(operation.get("requestBody", {}).get("content", {}).values()), None)
        body = content and content.get("example", b"GIF89a")
        body = body.encode() if isinstance(body, str) else body
        values = self.own_values(method, pattern)
        for name in "uuid", "member", "id", "key", "name", "login":
            if f"{{{name}}}" in pattern:
                self.compare(method, pattern.format(**values | {name: "NAMED"}), body, self.pairs_of(name))
        if "{number}" in pattern:
            self.compare(method, pattern.replace("{origin}/{number}", "NAMED").format(**values), body,
                         [(f"{origin}/{number}", f"{origin}/{number + 1}") for origin, number in self.firm.messages])
        path = pattern.format(**values)
        self.send(method, path, body)
        parameters = {one["name"]: one["schema"] for one in map(resolved, operation.get("parameters", []))
                      if one["in"] == "query"}
        for own in [""] + ["to=@atlas&"] * ("to" in parameters and method != "DELETE"):
            for name, schema in parameters.items():
                if schema.get("type") == "boolean" or "default" in schema and name != "limit":
                    self.send(method, f"{path}?{own}{name}=true", body)
                elif not (own and name in ("to", "with")):
                    self.compare(method, f"{path}?{own}{name}=NAMED", body, self.pairs_of(name))


def resolved(parameter):
    return openapi()["components"]["parameters"][parameter["$ref"].rpartition("/")[2]] if "$ref" in parameter else parameter


def with_cookie(firm):
    return firm.carl, {"Cookie": firm.sign_in(firm.carl)} | SAME_ORIGIN


def after_conversion_and_removal(firm):
    return firm.dana, {"Authorization": basic(firm.dana.basic)}


def with_app_password(firm):
    made = firm.act(firm.carl, "POST", f"/v1/identities/{firm.carl.uuid}/credentials", {"kind": "app_password", "label": "Phone"})
    return firm.carl, {"Authorization": basic(("carl", made["password"]))}


def with_access_token(firm):
    app = firm.add_app(groups=["suppliers"], stream=True)
    tokens = firm.tokens(app, firm.sign_in(firm.carl), scope="openid stream")
    return firm.carl, {"Authorization": f"Bearer {tokens['access_token']}"}


@pytest.mark.parametrize("sign_in", [with_cookie, after_conversion_and_removal, with_app_password, with_access_token])
def test_no_route_tells_a_hidden_object_from_an_absent_one(firm, sign_in):
    sweep = Sweep(firm, *sign_in(firm))
    for method, pattern in routes():
        sweep.run(method, pattern)
    assert "wiring plan" in sweep.send("GET", "/v1/messages?to=@atlas", None)[1], "the credentials have worked to the end"
    assert {200, 202, 204, 403, 404} <= sweep.statuses and not sweep.statuses & {429, 500, 503}
    sweep.http.close()


def until(receive, last):
    received = [receive()]
    while last not in json.dumps(received[-1]):
        assert received[-1] is not None, received
        received.append(receive())
    return received


def do_secret_things(firm, start):
    """Causes every kind of event outside the guests' rooms, and waits until a colleague has received the slowest kinds."""
    colleague = start.keep(Reader(firm.server, "?rooms=all&events=details", Authorization=basic(firm.ann.basic))).begun()
    start.keep(Reader(firm.server, "?rooms=all", Authorization=basic(firm.zelda.basic))).begun()
    until(colleague.event, firm.zelda.uuid)
    for place in firm.hidden_places():
        origin, number = firm.post_secret(place)
        if place:
            firm.act(firm.zelda, "POST", f"/v1/typing?{place}")
            firm.act(firm.zelda, "PUT", f"/v1/activities/{origin}/{number}", {"content": f"{WORD} again"})
            firm.act(firm.zelda, "PUT", f"/v1/activities/{origin}/{number}/reactions/{EMOJI}")
            firm.post_secret(f"{place}&thread={number}")
    firm.act(firm.zelda, "DELETE", "/v1/activities/{}/{}".format(*firm.post_secret("to=@general")))
    firm.change_user(firm.zelda, name=f"Ms {WORD}")
    firm.add_person(f"{WORD}-new")
    firm.manage("PUT", "/v1/topic?to=@general", {"topic": f"more {WORD}"})
    until(colleague.event, f"more {WORD}")


def test_no_stream_push_or_email_carries_anything_from_outside_the_guests_rooms(start, tmp_path):
    clock, smtp, service = WallClock(tmp_path), start.keep(MailServer(tmp_path)), start.keep(PushService())
    server = start(env=clock.env, address=ADDRESS, push_origins=service.origin, **smtp.options())
    mail, firm = MissedSite(server, smtp, clock.jump), Firm(server, ADDRESS)
    guests = firm.carl, add_former_employee(firm)
    phone, streams = service.subscribe(server, firm.carl.basic), []  # Dana has no phone, and therefore gets e-mails.
    for guest in guests:
        password = basic(guest.basic)
        for query in "events=details,typing,updated,threads,habits&last=50", "events=presence,members&since=start":
            streams.append(start.keep(Reader(server, f"?rooms=all&{query}", Authorization=password)).begun().event)
        streams.append(start.keep(WebSocket(server, "?rooms=all&since=1h&events=details", Authorization=password)).line)
        tcp = start.keep(server.client())
        login = {"command": "LOGIN", "username": guest.login, "secret": guest.password, "rooms": "all"}
        tcp.send(json.dumps(login).encode() + TABS)
        streams.append(lambda tcp=tcp: str(tcp.receive_line()))
    do_secret_things(firm, start)
    mail.settle()
    assert [len(smtp.sent_to(f"{login}@example.org")) for login in ("dana", "ann")] == [0, 1]

    _, last = firm.say(firm.ann, "to=@atlas", "the wiring plan for @carl and @dana")
    for receive in streams:
        firm.assert_secret(until(receive, "wiring plan"))
    settle(server, last)
    assert phone.texts() == ["the wiring plan for @Carl Ostrow and @Dana"]
    mail.advance()
    firm.assert_secret(smtp.wait("dana@example.org").text)
