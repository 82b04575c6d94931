import http.server, os

class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def do_GET(self):
        block = memoryview(bytearray(1 << 20))
        left = int(self.headers.get('Content-Length', 0))
        while left and (count := self.rfile.readinto(block[:left])):
            left -= count
        parts = [block] * int(self.path[1:] or 0) or [os.environ['PORT'].encode()]
        self.send_response(200)
        self.send_header('Content-Length', sum(map(len, parts)))
        self.end_headers()
        self.wfile.writelines(parts)

    do_POST = do_GET

http.server.ThreadingHTTPServer(('0.0.0.0', int(os.environ['PORT'])), Handler).serve_forever()
