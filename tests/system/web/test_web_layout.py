"""Rules of the style sheets that no single feature owns."""

import re

import pytest
from herald_harness.server import ROOT
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

# A browser checks such a rule again after each change within the element, and then restyles much of the page.
WIDE_HAS = re.compile(r"(?:(?<![\w.-])(?:html|body|main)|:root|#page|\.chat(?:-main|-body)?|\.thread-panel|\.sidebar li)"
                      r"(?![\w-])\S*:has\(")
# Rules for printing cost nothing on the screen.
FOR_PRINT = re.compile(r"(?ms)^@media print \{[^}\n]*$.*?^\}")
WEB = ROOT / "src" / "web"
LONG_STATUS = "At the conference in Lisbon until Thursday evening. For anything urgent, please ask Mara Keller."


@pytest.mark.parametrize("name", sorted(str(path.relative_to(WEB)) for path in WEB.rglob("*.css")))
def test_no_rule_makes_a_large_part_of_the_page_depend_on_its_content(name):
    assert not WIDE_HAS.findall(FOR_PRINT.sub("", (WEB / name).read_text()))


@pytest.mark.long
def test_a_phone_shows_a_long_status_in_full(team, chat):
    def shows_status(place):
        chat.wait("""((text, box) => text.right <= box.right && text.bottom <= box.bottom)(
            ...[`${a[0]} .user-status bdi`, a[0]].map((one) => document.querySelector(one).getBoundingClientRect()))""", place)

    team.request("bob", "PUT", f"/v1/identities/{team['bob'].uuid}/status", {"text": LONG_STATUS})
    chat.look(360, 640)
    chat.visit("ann", "bob")
    shows_status(".chat-title")
    chat.check_screen("long-status", [(360, 640)])
    chat.run("location.hash = arguments[0]", f"stream?{team.key('7b')}")
    chat.is_in("7b")
    chat.choose("View members")
    shows_status(".member[data-control='user bob']")
    chat.check_screen("long-status-members", [(360, 640)])
