"""Sends its argument to the discovery group on the loopback interface, and prints the datagrams of the next second."""

import select
import socket
import sys
import time

GROUP = ("239.255.37.82", 3782)
IP_MULTICAST_ALL = 49  # Python lacks this constant of Linux.


def main(request: bytes) -> None:
    loopback = socket.inet_aton("127.0.0.1")
    responded = False
    with socket.socket(type=socket.SOCK_DGRAM) as group:
        group.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        group.setsockopt(socket.IPPROTO_IP, IP_MULTICAST_ALL, 0)
        group.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, loopback)
        group.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP[0]) + loopback)
        group.bind(GROUP)
        group.sendto(request, GROUP)
        deadline = time.monotonic() + 1
        while (left := deadline - time.monotonic()) > 0 and select.select([group], [], [], left)[0]:
            if (datagram := group.recv(1024)) != request:  # The sender also receives its own request.
                print(datagram.decode(errors="replace").rstrip())
                responded = True
    if not responded:
        sys.exit("scripts/demo: no node responded; check the request, and start the nodes with: cluster --discover")


if __name__ == "__main__":
    try:
        main(sys.argv[1].encode())
    except OSError as error:
        sys.exit(f"scripts/demo: cannot send multicast on UDP port {GROUP[1]}: {error.strerror}")
