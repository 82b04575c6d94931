"""The app that makes a host busy. `POST /ACTION` with a JSON list of arguments."""
import glob
import json
import os
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, HTTPServer

PROCESS = uuid.uuid4().hex[:8]
PAGE_SECONDS = 0.1


def note(*_):
    time.sleep(PAGE_SECONDS)
    return PROCESS


def add_photo(size):
    with open(f'data/{uuid.uuid4().hex}.jpg', 'wb') as file:
        file.write(os.urandom(size))


def start_import(count, size, per_second):
    for number in range(count):
        threading.Timer(number / per_second, add_photo, [size]).start()


def delete_photos():
    return len([os.remove(path) for path in glob.glob('data/*.jpg')])


ACTIONS = {'/note': note, '/import': start_import, '/delete': delete_photos}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        args = json.loads(self.rfile.read(int(self.headers['content-length'])))
        body = json.dumps(ACTIONS[self.path](*args)).encode()
        self.wfile.write(b'HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body))


class OneWorker(HTTPServer):
    """Like gunicorn by default, it also works through the requests whose visitors have left."""
    request_queue_size = 2048


while time.process_time() < float(os.environ.get('START_CPU_SECONDS', 0)):
    pass
OneWorker(('0.0.0.0', int(os.environ['PORT'])), Handler).serve_forever()
