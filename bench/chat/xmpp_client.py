"""A user of an XMPP server, with rooms (XEP-0045) and the message archive (XEP-0313)."""

import base64
import collections
import contextlib
import secrets
import socket
import uuid
from typing import Any
from xml.etree.ElementTree import Element, XMLPullParser, tostring

from chat.chat_cases import PAGE
from chat.team import Line, Message, Place, Unread
from shared.common import Failed
from shared.servers import PATIENCE

HOST, ROOMS = "localhost", "rooms.localhost"
PASSWORD = secrets.token_hex(16)
FIELD = ("<x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE' type='hidden'><value>urn:xmpp:mam:2</value></field>"
         "<field var='with'><value>{}</value></field></x>")


def address(place: Place, sender: str) -> str:
    return f"{place.name}@{ROOMS}" if place.name else f"{place.peer_of(sender)}@{HOST}"


def archive_id(message: Message) -> int:
    return 1000 * message.at_ms


def line_of(message: Element) -> Line:
    sender, _, nick = message.attrib["from"].partition("/")
    return nick if message.get("type") == "groupchat" else sender.partition("@")[0], message.findtext("{*}body", "")


class Client:
    def __init__(self, port: int, login: str, last_seen: int) -> None:
        self.login, self.last_seen = login, last_seen
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.stanzas: collections.deque[Element] = collections.deque()
        self._open_stream()
        credentials = base64.b64encode(f"\0{login}\0{PASSWORD}".encode()).decode()
        self._write(f"<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>{credentials}</auth>")
        self._await("success")
        self._open_stream()
        self._write("<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>")
        self._await("iq")

    def close(self) -> None:
        """Waits until the server has ended the session."""
        with self.socket, contextlib.suppress(OSError):
            self._write("</stream:stream>")
            while self.socket.recv(65536):
                pass

    def _write(self, text: str) -> None:
        self.socket.sendall(text.encode())

    def _open_stream(self) -> None:
        self.parser: Any = XMLPullParser(("start", "end"))
        self.open: list[Element] = []
        self._write(f"<stream:stream to='{HOST}' version='1.0' xmlns='jabber:client' "
                    "xmlns:stream='http://etherx.jabber.org/streams'>")
        self._await("features")

    def _next(self) -> Element:
        while not self.stanzas:
            if not (data := self.socket.recv(65536)):
                raise Failed(f"ejabberd closed the connection of {self.login}")
            self.parser.feed(data)
            self.parser.flush()
            for event, element in self.parser.read_events():
                if event == "start":
                    self.open.append(element)
                    continue
                self.open.pop()
                if len(self.open) == 1:
                    self.open[0].remove(element)
                    self.stanzas.append(element)
        stanza = self.stanzas.popleft()
        if stanza.get("type") == "error" or stanza.tag.endswith(("}error", "}failure")):
            raise Failed(f"ejabberd refused a request of {self.login}: {tostring(stanza, 'unicode')}")
        return stanza

    def _await(self, tag: str) -> None:
        while not self._next().tag.endswith("}" + tag):
            pass

    def _query(self, queries: dict[str, tuple[str, str]]) -> dict[str, tuple[list[Line], str]]:
        """Sends each archive its filter and position at once. Returns its messages, and the ID of the first if there are more."""
        self._write("".join(f"<iq type='set' id='{archive}' to='{archive}'><query xmlns='urn:xmpp:mam:2' queryid='{archive}'>"
                            f"{form}<set xmlns='http://jabber.org/protocol/rsm'><max>{PAGE}</max>{position}</set></query></iq>"
                            for archive, (form, position) in queries.items()))
        lines: dict[str, list[Line]] = collections.defaultdict(list)
        results: dict[str, tuple[list[Line], str]] = {}
        while len(results) < len(queries):
            stanza = self._next()
            if (result := stanza.find("{urn:xmpp:mam:2}result")) is not None:
                lines[result.attrib["queryid"]] += map(line_of, result.findall("{*}forwarded/{*}message"))
            elif (end := stanza.find("{urn:xmpp:mam:2}fin")) is not None:
                first = "" if end.get("complete") == "true" else end.findtext("{*}set/{*}first", "")
                results[stanza.attrib["id"]] = lines[stanza.attrib["id"]], first
        return results

    def page(self, place: Place, before: str = "") -> tuple[list[Line], str]:
        target = address(place, self.login)
        archive, form = (target, "") if place.name else (f"{self.login}@{HOST}", FIELD.format(target))
        lines, first = self._query({archive: (form, f"<before>{before}</before>")})[archive]
        return lines[::-1], first

    def subscribe(self, places: list[Place]) -> None:
        rooms = [address(place, self.login) for place in places if place.name]
        joins = (f"<presence to='{room}/{self.login}'><x xmlns='http://jabber.org/protocol/muc'/></presence>" for room in rooms)
        self._write("<presence/>" + "".join(joins))
        self._await("presence")
        for _ in rooms:  # A room ends each join with its subject.
            while self._next().find("{*}subject") is None:
                pass

    def catch_up(self, places: list[Place]) -> dict[str, Unread]:
        """XMPP has no unread counts, so the client reads the new messages of each room and of its own archive."""
        archives = [f"{self.login}@{HOST}", *(address(place, self.login) for place in places if place.name)]
        results = self._query(dict.fromkeys(archives, ("", f"<after>{self.last_seen}</after>")))
        return {archive.partition("@")[0]: (len(lines), [line for line in lines if f"@{self.login} " in line[1]])
                for archive, (lines, _) in results.items() if lines}

    def send(self, place: Place, text: str) -> None:
        target, kind = address(place, self.login), "groupchat" if place.name else "chat"
        self._write(f"<message to='{target}' type='{kind}' id='{uuid.uuid4()}'><body>{text}</body></message>")

    def receive(self) -> Line:
        while (stanza := self._next()).find("{*}body") is None:
            pass
        if stanza.find("{urn:xmpp:sid:0}stanza-id") is None:
            raise Failed("ejabberd delivered a message that it has not archived")
        return line_of(stanza)
