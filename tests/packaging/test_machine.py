"""Checks the properties of the harness's Machine on which the tests of failures rely."""

import socket
from contextlib import closing

import pytest
from herald_harness.machine import Machine, debian
from herald_harness.network import network


@pytest.fixture
def blank(tmp_path):
    debian()  # Creating the root needs our own network.
    with network(0), closing(Machine(tmp_path, "10.77.0.1")) as machine:
        yield machine


def test_a_power_loss_closes_no_connection_and_keeps_only_synced_data(blank):
    blank.run("systemd-run", "--socket-property=ListenStream=7", "--unit=idle", "sleep", "infinity")
    with socket.create_connection((blank.address, 7)) as connection:
        blank.run("sh", "-c", "echo old >/srv/file; sync -f /srv; echo new >>/srv/file")
        blank.lose_power()
        with pytest.raises(BlockingIOError):
            connection.recv(1, socket.MSG_DONTWAIT)
    blank.boot()
    assert blank.path("/srv/file").read_text() == "old\n"
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((blank.address, 7))


def test_kernel_settings_are_read_only_and_mounts_are_shared(blank):
    for path in "/proc/sys", "/sys":
        assert blank.run("findmnt", "-no", "VFS-OPTIONS", path).stdout.startswith("ro,")
    assert blank.run("findmnt", "-no", "PROPAGATION", "/").stdout == "shared\n"
