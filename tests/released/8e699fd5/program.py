"""A program written for this release's herald.py. It calls every method:  program.py CLIENT URL BACKEND_TOKEN"""

import runpy
import sys

path, address, token = sys.argv[1:]
client = runpy.run_path(path)
Herald = client["Herald"]
ann, bob = Herald(address, "ann", "ann-password"), Herald(address, login="bob", password="bob-password")
backend = Herald(address, token=lambda: token)


def texts(messages):
    return [message["activity"]["object"]["content"] for message in messages]


ann.say("public")
print("hear:", texts([next(bob.hear("", 1))]), bob.place == bob.cursor != "")
first = ann.publish("page 12", "python", key="k1")["id"]
print("repeated:", ann.publish("page 12", to="python", key="k1")["id"] == first)
backend.publish("built", "python", as_="bob")
ann.publish("hello", with_="bob")
print("messages:", texts(bob.messages(after=0, limit=1)))
print("history:", texts(bob.history(with_="ann", limit=1)["messages"]))
print("search:", texts(bob.search("PAGE", "python")))

events = bob.subscribe(last=1, to="python")
print("subscribe:", texts([next(events)["room"]]))
print("online:", [member["login"] for member in ann.members("python", online=True)])
ann.edit(first, "page 21")
print("edited:", texts([next(events)["edited"]]))
bob.mark_read(first, "python")
print("read:", next(events)["read"]["read"] == first)
print("unread:", [(room.get("to") or room["with"], room["unread"]) for room in bob.rooms()])
ann.delete(first)
print("deleted:", next(events)["gone"] == ["log.rooms", first])

backend.set_member("python", "bob", muted=True)
print("flagged:", [member["login"] for member in ann.members("python", flagged=True)])
try:
    bob.publish("muted", "python")
except client["Refused"] as refused:
    print("refused:", refused.status, refused.code, refused.later)
backend.purge(by="bob", to="python")
while texts(ann.messages("python")):  # The server deletes in the background.
    pass
print("request:", ann.request("GET", "/v1/identities?login=bob")["name"])
