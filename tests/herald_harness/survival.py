"""A cluster whose members go on by themselves when they lose the others, each on a machine of its own."""

from .clock import eventually
from .cluster import ask
from .faults import Spread


class Surviving(Spread):
    def _options(self):
        return super()._options() | {"survive": "5s"}

    def cut_off(self, number):
        """It and the other members do not reach each other; we reach all."""
        for other in self.machines:
            if other is not self.machines[number]:
                self.machines[number].lose(other)
                other.lose(self.machines[number])

    def goes_on(self, number, count=1):
        """So often it has, and takes changes."""
        server = self.members[number]
        server.wait_log(msg="no quorum within the survive timeout: this node continues on its own", count=count,
                        seconds=30)
        eventually(lambda: self.is_ready(server), server.log_text, 30)
        return server

    def come_together(self):
        """The network is whole again, and so is the cluster soon, with what each of them had accepted."""
        for machine in self.machines:
            machine.mend()

        def together():
            if any(list(options["data"].glob("cluster/abandoned-*/merging")) for options in self.options):
                return False
            journals = {self.status(server)["id"] for server in self.living()}
            return len(journals) == 1 and all(self.is_ready(server) for server in self.living())
        eventually(together, lambda: "\n\n".join(f"{ask(server, 'GET', '/health/ready')}\n{server.log_text()}"
                                                 for server in self.living()), 90)
