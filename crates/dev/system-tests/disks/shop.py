"""The service of the disks' tests: appends each line from port 7100 to a file, and answers when that is synced."""

import os
import socket

records = os.open("/var/lib/shop/records", os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
os.fsync(os.open("/var/lib/shop", os.O_RDONLY))
with socket.create_server(("127.0.0.1", 7100)) as server:
    while True:
        client, _ = server.accept()
        with client:
            # a crash may have left half a line
            os.write(records, b"\n" + client.recv(100))
            os.fsync(records)
            client.sendall(f"ok {os.uname().nodename}\n".encode())
