"""`POST /ACTION` with a JSON list of arguments. `GET /` is an endless event stream."""
import json
import os
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from store import Store

PROCESS = uuid.uuid4().hex[:8]
store = Store('data', 'uploads' if os.path.isdir('uploads') else None)
lock = threading.Lock()


def add_note(id):
    store.add_note(id)
    return PROCESS


def watch_pauses(seconds):
    """Lists when this process stood still, in wall ms."""
    pauses, last = [], time.time()
    end = last + seconds
    while last < end:
        time.sleep(0.001)
        now = time.time()
        if now - last > 0.003:
            pauses.append({'at': last * 1000, 'ms': (now - last) * 1000})
        last = now
    return pauses


ACTIONS = {'/note': add_note, '/visit': lambda *_: PROCESS, '/accounts': store.add_accounts, '/files': store.swap_files, '/check': store.check, '/ids': store.ids}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        args = json.loads(self.rfile.read(int(self.headers['content-length'])))
        if self.path == '/pauses':
            return self.answer(200, watch_pauses(*args))
        try:
            with lock:
                result = ACTIONS[self.path](*args)
        except Exception as error:
            return self.answer(500, repr(error))
        self.answer(200, result)

    def do_GET(self):
        try:
            self.wfile.write(b'HTTP/1.0 200 OK\r\nContent-Type: text/event-stream\r\n\r\n')
            while True:
                self.wfile.write(b'data: tick\n\n')
                time.sleep(1)
        except OSError:
            pass

    def answer(self, status, value):
        body = json.dumps(value).encode()
        self.wfile.write(b'HTTP/1.0 %d -\r\nContent-Length: %d\r\n\r\n%s' % (status, len(body), body))


ThreadingHTTPServer(('0.0.0.0', int(os.environ['PORT'])), Handler).serve_forever()
