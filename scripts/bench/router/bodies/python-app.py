import http.server, os

ZEROS = memoryview(bytes(1 << 20))

class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    disable_nagle_algorithm = True

    def do_GET(self):
        size = int(self.path[1:] or 0)
        parts = [ZEROS[:size - at] for at in range(0, size, len(ZEROS))] or [os.environ['PORT'].encode()]
        self.send_response(200)
        self.send_header('Content-Type', 'image/jpeg')
        self.send_header('Content-Length', sum(map(len, parts)))
        self.end_headers()
        self.wfile.writelines(parts)

    def do_POST(self):
        block = memoryview(bytearray(1 << 20))
        left = int(self.headers['Content-Length'])
        while left and (count := self.rfile.readinto(block[:left])):
            left -= count
        self.do_GET()

    def log_message(self, *_):
        pass

http.server.ThreadingHTTPServer.request_queue_size = 128
http.server.ThreadingHTTPServer(('0.0.0.0', int(os.environ['PORT'])), Handler).serve_forever()
