"""A loopback proxy that records requests to the tests' node, and injects faults."""

import contextlib
import http.client
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Exchange(BaseHTTPRequestHandler):
    """One request. A fault is a function that calls one of `forward`, `lose`, `hang`, `refuse` and `reply`."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        proxy = self.server
        proxy.requests.append((self.command, self.path, self.headers))
        fault = proxy.fault
        if "Idempotency-Key" in self.headers or "/counters/" in self.path:
            fault = proxy.next_writes.pop(0) if proxy.next_writes else proxy.later_writes or fault
        with contextlib.suppress(OSError):
            fault(self)

    do_GET = do_PUT = do_POST = do_DELETE = serve

    @contextlib.contextmanager
    def _upstream(self):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.node_port)) as node:
            node.request(self.command, self.path, self.body or None, dict(self.headers))
            yield node.getresponse()

    def forward(self, without=()):
        with self._upstream() as response:
            skipped = {"content-length", "transfer-encoding", *without}
            headers = [header for header in response.getheaders() if header[0].lower() not in skipped]
            self.reply(response.status, response.read(), headers)

    def stream(self, events):
        """Passes on a number of a watch's events and half of the next, and then disconnects."""
        with self._upstream() as response:
            self.send_response(response.status)
            self.end_headers()
            while events:
                line = response.readline()
                self.wfile.write(line)
                events -= line == b"\n"
            self.wfile.write(response.readline() + response.readline()[:20])
        self.close_connection = True

    def lose(self):
        """Lets the node execute the request, and disconnects instead of responding."""
        with self._upstream() as response:
            response.read()
        self.close_connection = True

    def hang(self):
        self.server.closing.wait()
        self.close_connection = True

    def refuse(self, code="UNAVAILABLE", retryable=True):
        error = {"code": code, "message": "injected", "outcome": "refused", "retryable": retryable}
        self.reply(503 if retryable else 409, json.dumps({"error": error}).encode())

    def reply(self, status, body, headers=()):
        self.send_response(status)
        for name, value in [*headers, ("Content-Length", len(body))]:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *args):
        pass


def disk_full(exchange):
    """Refuses a request permanently, which ends a call without waiting for its timeout."""
    exchange.refuse("DISK_FULL", retryable=False)


class Proxy(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, node_port):
        super().__init__(("127.0.0.1", 0), Exchange)
        self.node_port = node_port
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.requests = []
        self.fault = Exchange.forward
        self.next_writes = []
        self.later_writes = None
        self.closing = threading.Event()

    def keys(self):
        return [headers["Idempotency-Key"] for _, _, headers in self.requests if "Idempotency-Key" in headers]

    def handle_error(self, request, address):
        pass

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *exception):
        self.closing.set()
        self.shutdown()
        self.server_close()
