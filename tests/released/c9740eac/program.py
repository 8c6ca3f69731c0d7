"""A program written for this release's herald.py:  program.py CLIENT URL

It needs the admin ann and the user bob in the group python, and the files that clients.session creates."""

import io
import json
import runpy
import sys
from pathlib import Path

path, address = sys.argv[1:]
client = runpy.run_path(path)
Herald, text_of = client["Herald"], client["text_of"]
ann, bob = Herald(address, "ann", "ann-password"), Herald(address, login="bob", password="bob-password")
backend = Herald(address, token=lambda: Path("backend.token").read_text().strip())


def texts(messages):
    return [text_of(message) for message in messages]


def use_messages():
    ann.publish("public")
    print("public:", texts([next(bob.subscribe("", 1))]), bob.cursor != "")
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
    events.close()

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


def use_rooms_and_files():
    room = ann.create_room("snakes", topic="Snakes")["to"]
    print("list_rooms:", [(one["name"], one["joined"]) for one in bob.list_rooms("snak")])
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


def use_threads():
    to = ann.create_room("threads")["to"]
    bob.join_room(to)
    root = ann.publish("Which day?", to)["id"]
    bob.follow_thread(root, to)
    ann.publish("Monday", to, thread=root, in_room=True)
    reply = ann.publish("At noon", to, thread=root)["id"]
    print("timeline:", texts(bob.history(to, replies=False)["messages"]))
    bob.mark_read(reply, to, replies=False)
    print("rooms:", [room["unread"] for room in bob.rooms(replies=False) if room.get("to") == to])
    [thread] = bob.threads()["threads"]
    print("threads:", text_of(thread["root"]), thread["unread"])
    bob.mark_thread_read(root, reply, to)
    print("mark_thread_read:", bob.get_thread(root, to)["unread"])
    bob.unfollow_thread(root, to)
    print("unfollow_thread:", bob.get_thread(root, to)["following"])
    print("thread:", texts(ann.history(to, thread=root)["messages"]))
    print("fold:", ann.history(to, fold=reply)["messages"][-1]["replies"]["count"])
    room = ann.create_room("chess", temporary=True)
    print("list_rooms:", len(ann.list_rooms(temporary=True)), len(ann.list_rooms(temporary=False)))
    ann.delete_room(room["uuid"])
    ann.delete_room(to)


def use_habits():
    to, uuid = "@general", bob.identify()["uuid"]
    first = ann.publish("Remember this", to)["id"]
    with bob.subscribe(to=to, events=["habits"]) as events:
        bob.mark_unread(first, to)
        print("mark_unread:", next(event["habit"] for event in events if "habit" in event)["marked"]["id"] == first)
    bob.mark_unread(None, to)
    for change in bob.save, bob.unsave:
        change(first)
        print("saved:", texts(bob.history(saved=True)["messages"]))
    bob.set_status(uuid, {"text": "At lunch"})
    print("get_status:", ann.get_status(uuid)["text"])


def use_an_app_password():
    with Herald(address, "ann", Path("ann.app").read_text().strip()) as bot:
        print("identify:", bot.identify()["login"], bot.me["uuid"])
        bot.publish("the menu", "@general", files=[bot.upload(b"Pizza", "menu.txt")])
        [message] = bot.history("@general", files=True)["messages"]
        bot.react(message, "👍")
        bot.pin(message)
        bot.edit(message, "the new menu")
        [edited] = bot.history("@general", files=True)["messages"]
        print("edit:", text_of(edited), len(edited["files"]), len(edited["reactions"]), edited["pinned"])
        with bot.subscribe(last=1, to="@general", events=["details"]) as events:
            next(events)
            Herald(address).request("POST", "/v1/identities", {"login": "carol"})
            print(json.dumps(next(event["details"] for event in events if "member" in event.get("details", {}))))
        bot.delete(edited)


for part in use_messages, use_rooms_and_files, use_threads, use_habits, use_an_app_password:
    part()
for herald in ann, bob, backend:
    herald.close()
