"""A TCP relay in front of a server, which a test can pause and cut."""

import contextlib
import socket
import threading


class Line:
    """A way to a server. What comes while it is held is lost when it is cut; who was linked comes again."""

    def __init__(self, server, host="127.0.0.1"):
        self.port, self.flows, self.ends = server.port, threading.Event(), []
        self.flows.set()
        self.listener = socket.create_server((host, 0))
        self.address = f"{host}:{self.listener.getsockname()[1]}"
        self.first_bytes = self.held_bytes = b""
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                here, _ = self.listener.accept()
                there = socket.create_connection(("127.0.0.1", self.port))
                cut = threading.Event()
                self.ends.append((here, there, cut))
                for ends in ((here, there), (there, here)):
                    threading.Thread(target=self.carry, args=(*ends, cut), daemon=True).start()

    def carry(self, source, target, cut):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                self.first_bytes = self.first_bytes or data
                if not self.flows.is_set():
                    self.held_bytes = data
                self.flows.wait()
                if cut.is_set():
                    break
                target.sendall(data)
        for end in (source, target):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def hold(self):
        self.flows.clear()

    def cut(self, keep_holding=False):
        for here, there, cut in self.ends:
            cut.set()
            for end in (here, there):
                with contextlib.suppress(OSError):
                    end.shutdown(socket.SHUT_RDWR)
        self.ends.clear()
        if not keep_holding:
            self.flows.set()

    def close(self):
        self.listener.close()
        self.cut()
