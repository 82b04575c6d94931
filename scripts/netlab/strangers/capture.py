"""Appends every frame in this network namespace to a file. It fails if it has missed a frame, and ends with its input.

Usage: capture.py FILE
"""
import select
import socket
import struct
import sys

ETH_P_ALL, SO_RCVBUFFORCE, SOL_PACKET, PACKET_STATISTICS = 3, 33, 263, 6

tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
tap.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 256 << 20)
with open(sys.argv[1], "wb") as file:
    print("ready", flush=True)
    while tap in select.select([0, tap], [], [])[0]:
        file.write(tap.recv(1 << 17))
_, missed = struct.unpack("II", tap.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
sys.exit(f"The capture missed {missed} frames" if missed else 0)
