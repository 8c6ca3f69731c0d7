"""A program written for this release's herald.py. It uses the new methods and arguments:  program.py CLIENT URL"""

import runpy
import sys

path, address = sys.argv[1:]
client = runpy.run_path(path)
with client["Herald"](address, "ann", "ann-password") as ann, client["Herald"](address, "bob", "bob-password") as bob:
    to = "@general"
    root = ann.publish("Which day?", to)["id"]
    bob.follow_thread(root, to)
    ann.publish("Monday", to, thread=root, in_room=True)
    reply = ann.publish("At noon", to, thread=root)["id"]
    print("timeline:", *(client["text_of"](message) for message in bob.history(to, replies=False)["messages"]), sep=" | ")
    bob.mark_read(reply, to, replies=False)
    print("rooms:", bob.rooms(replies=False)[0]["unread"])
    [thread] = bob.threads()["threads"]
    print("threads:", client["text_of"](thread["root"]), thread["unread"])
    bob.mark_thread_read(root, reply, to)
    print("mark_thread_read:", bob.get_thread(root, to)["unread"])
    bob.unfollow_thread(root, to)
    print("unfollow_thread:", bob.get_thread(root, to)["following"])
    room = ann.create_room("chess", temporary=True)
    print("list_rooms:", len(ann.list_rooms(temporary=True)), len(ann.list_rooms(temporary=False)))
    ann.delete_room(room["uuid"])
