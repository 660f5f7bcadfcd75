"""server.py PORT: a main process, and a worker that serves HTTP. While /run/hang-PORT exists, it neither answers nor stops."""

import http.server
import os
import signal
import sys
import time

port = int(sys.argv[1])


def hang():
    while os.path.exists(f"/run/hang-{port}"):
        time.sleep(0.2)


def stop(*_):
    hang()
    os._exit(0)


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        hang()
        self.send_response(200)
        self.end_headers()


if worker := os.fork():
    signal.signal(signal.SIGTERM, lambda *_: os.kill(worker, signal.SIGTERM))
    os.waitpid(worker, 0)
else:
    signal.signal(signal.SIGTERM, stop)
    http.server.HTTPServer(("127.0.0.1", port), Page).serve_forever()
