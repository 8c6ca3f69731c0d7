"""A program written for this release's herald.py. It uses the new methods and arguments:  program.py CLIENT URL"""

import runpy
import sys

path, address = sys.argv[1:]
client = runpy.run_path(path)
with client["Herald"](address, "ann", "ann-password") as ann, client["Herald"](address, "bob", "bob-password") as bob:
    root = ann.publish("Which day?", "@general")["id"]
    bob.publish("Monday", "@general", thread=root)
    ann.reply(ann.history("@general")["messages"][0], "Agreed")
    thread = ann.history("@general", thread=root)["messages"]
    print("thread:", *(client["text_of"](message) for message in thread), sep=" | ")
    [folded] = ann.history("@general", fold=thread[0]["id"])["messages"]
    print("fold:", client["text_of"](folded), folded["replies"]["count"])
    for level in ("none", None):
        ann.set_notify(level, "@general")
        print("set_notify:", ann.rooms()[0].get("notify"))
