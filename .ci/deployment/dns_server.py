"""A DNS server for A records that change, as those of pods do. Unknown names do not exist."""

import socket
import struct
import threading

TYPE_A, NO_SUCH_NAME, RESPONSE = 1, 3, 0x8580


class Names:
    def __init__(self, address: str) -> None:
        self.records: dict[str, str] = {}
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            query, client = self.socket.recvfrom(4096)
            self.socket.sendto(self.answer(query), client)

    def answer(self, query: bytes) -> bytes:
        labels, end = [], 12
        while length := query[end]:
            labels.append(query[end + 1 : end + 1 + length].decode().lower())
            end += 1 + length
        address = self.records.get(".".join(labels))
        record = b""
        if address and struct.unpack_from(">H", query, end + 1)[0] == TYPE_A:
            # The name is a pointer to that of the question.
            record = struct.pack(">HHHIH", 0xC00C, TYPE_A, 1, 1, 4) + socket.inet_aton(address)
        flags = RESPONSE | (0 if address else NO_SUCH_NAME)
        return query[:2] + struct.pack(">HHHHH", flags, 1, bool(record), 0, 0) + query[12 : end + 5] + record
