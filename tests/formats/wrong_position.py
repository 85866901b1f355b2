"""Saves a lane's position through the socket of a node of bf994858, as its sender does.

That release could answer the sender with another directory's events, and the sender then saved
their sequence number. This writes the same entry without waiting for that race.
"""
import os
import socket
import struct

HELLO, WRITE, WRITTEN, CALL_VERSION, DELIVERED = 1, 3, 4, 9, 21


def crc32c(data: bytes) -> int:
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


def counted(data: bytes) -> bytes:
    return struct.pack("<I", len(data)) + data


def call(node: socket.socket, kind: int, payload: bytes) -> tuple[int, bytes]:
    head = struct.pack("<IH2s", len(payload), kind, b"RC")
    node.sendall(head + struct.pack("<I", crc32c(head + payload)) + payload)
    length, kind = struct.unpack("<IH6x", node.recv(12, socket.MSG_WAITALL))
    return kind, node.recv(length, socket.MSG_WAITALL)


def save(path: str, endpoint: int, directory: str, position: int) -> None:
    with socket.socket(socket.AF_UNIX) as node:
        node.connect(path)
        _, _, applied = struct.unpack("<IQQ", call(node, HELLO, struct.pack("<I", CALL_VERSION))[1])
        report = (struct.pack("<Q", endpoint) + counted(directory.encode())
                  + struct.pack("<QQ32x", applied, position))  # The zeros mean no failure.
        command = bytes([DELIVERED, 0]) + counted(report)
        kind, _ = call(node, WRITE, struct.pack("<Q", 1) + os.urandom(16) + counted(command))
        assert kind == WRITTEN
