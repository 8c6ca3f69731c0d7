"""A program written for this release's herald.py. It uses the new methods and arguments:  program.py CLIENT URL"""

import json
import runpy
import sys
from pathlib import Path

path, address = sys.argv[1:]
client = runpy.run_path(path)
with client["Herald"](address, "ann", Path("ann.app").read_text().strip()) as ann:
    print("identify:", ann.identify()["login"], ann.me["uuid"])
    ann.publish("the menu", "@general", files=[ann.upload(b"Pizza", "menu.txt")])
    [message] = ann.history("@general")["messages"]
    ann.react(message, "👍")
    ann.pin(message)
    ann.edit(message, "the new menu")
    [edited] = ann.history("@general")["messages"]
    print("edit:", client["text_of"](edited), len(edited["files"]), len(edited["reactions"]), edited["pinned"])
    with ann.subscribe(last=1, to="@general", events=["details"]) as events:
        next(events)
        client["Herald"](address).request("POST", "/v1/identities", {"login": "bob"})
        print(json.dumps(next(event["details"] for event in events if "member" in event.get("details", {}))))
    ann.delete(edited)
