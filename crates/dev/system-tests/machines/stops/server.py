"""server.py PORT [ADDRESS]: a main process, and a worker that serves HTTP. While /run/hang-PORT exists, it neither answers nor stops.

With /run/close-PORT, it closes its port as soon as it is asked to stop. While /run/fail-PORT exists, it answers with an error.
"""

import http.server
import os
import signal
import socket
import sys
import time

port = int(sys.argv[1])
address = sys.argv[2] if len(sys.argv) > 2 else "127.0.0.1"


def hang():
    while os.path.exists(f"/run/hang-{port}"):
        time.sleep(0.2)


def stop(*_):
    if os.path.exists(f"/run/close-{port}"):
        server.server_close()
    hang()
    os._exit(0)


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        hang()
        self.send_response(500 if os.path.exists(f"/run/fail-{port}") else 200)
        self.end_headers()


class Server(http.server.HTTPServer):
    address_family = socket.AF_INET6 if ":" in address else socket.AF_INET


if worker := os.fork():
    signal.signal(signal.SIGTERM, lambda *_: os.kill(worker, signal.SIGTERM))
    os.waitpid(worker, 0)
else:
    server = Server((address, port), Page)
    signal.signal(signal.SIGTERM, stop)
    server.serve_forever()
