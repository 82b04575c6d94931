import os, random, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        time.sleep(random.expovariate(40))
        self.send_response({'/old': 301, '/missing': 404}.get(self.path, 200))
        self.send_header('content-length', '0')
        self.end_headers()

ThreadingHTTPServer(('0.0.0.0', int(os.environ['PORT'])), Page).serve_forever()
