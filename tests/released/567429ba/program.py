"""A program written for this release's herald.py. It calls the new methods:  program.py CLIENT URL"""

import io
import runpy
import sys
from pathlib import Path

path, address = sys.argv[1:]
Herald = runpy.run_path(path)["Herald"]
ann, bob = Herald(address, "ann", "ann-password"), Herald(address, token=Path("bob.token").read_text().strip())

room = ann.create_room("python", topic="Snakes")["to"]
print("list_rooms:", [(one["name"], one["joined"]) for one in bob.list_rooms("pyth")])
bob.join_room(room)
ann.set_topic("Code", room)
bob.set_notify("all", room)
print("get_room:", bob.get_room(room)["topic"], [one["notify"] for one in bob.rooms() if one.get("to") == room])

file, copy = ann.upload(b"Pizza", "menu.txt"), io.BytesIO()
first = ann.publish("the menu", room, files=[file])["id"]
print("download:", bob.download(file, copy), copy.getvalue(), bob.file_url(file))
print("files:", [one["name"] for one in ann.files()["files"]])
with bob.subscribe(last=1, to=room, events=["updated", "typing"]) as events:
    message = next(events)
    ann.typing(room)
    print("typing:", "typing" in next(events))
    for change, *arguments in (ann.react, first, "👍"), (ann.pin, first), (ann.unreact, first, "👍"), (ann.unpin, first), \
            (ann.delete_file, file):
        change(*arguments)
        updated = next(events)["updated"]
        print("updated:", len(updated["reactions"]), updated["pinned"], len(updated["files"]))
print("reply:", bob.reply(message, "thanks")["id"] > first)

ann.set_avatar("ann", Path("picture.png"))
print("avatar_url:", ann.avatar_url(ann.request("GET", "/v1/identities?login=ann")["uuid"]))
ann.remove_avatar("ann")
ann.block("bob")
print("blocks:", [one["login"] for one in ann.blocks()])
ann.unblock("bob")
bob.leave_room(room)
ann.add_room_member(room, "bob", muted=True)
print("room_members:", sorted((one["login"], one.get("muted", False)) for one in ann.room_members(room)))
ann.remove_room_member(room, "bob")
print("update_room:", ann.update_room(room, archived=True)["archived"])
ann.delete_room(room)
ann.close()
