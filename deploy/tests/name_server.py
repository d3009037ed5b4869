"""A DNS server for a lab's own network: name_server.py ADDRESS ZONE_FILE. It reads the file for every query."""

import json
import socket
import socketserver
import struct
import sys
import time
from pathlib import Path

HEADER_BYTES = 12
TYPE_A = b"\0\1"


class Query(socketserver.BaseRequestHandler):
    def handle(self):
        query, server = self.request
        zone = json.loads(Path(sys.argv[2]).read_text())
        end = query.index(0, HEADER_BYTES) + 5
        first_label = query[HEADER_BYTES + 1 : HEADER_BYTES + 1 + query[HEADER_BYTES]].decode()
        address = zone["names"].get(first_label)
        answer = b""
        if address and query[end - 4 : end - 2] == TYPE_A:
            answer = struct.pack(">HHHIH", 0xC000 + HEADER_BYTES, 1, 1, 0, 4) + socket.inet_aton(address)
        header = query[:2] + struct.pack(">HHHHH", 0x8180 if address else 0x8183, 1, bool(answer), 0, 0)
        time.sleep(zone["delay_s"])
        server.sendto(header + query[HEADER_BYTES:end] + answer, self.client_address)


with socketserver.ThreadingUDPServer((sys.argv[1], 53), Query) as dns:
    print("listening", flush=True)
    dns.serve_forever()
