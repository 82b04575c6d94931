# An echo server that first sends its TCP port number.
import os, signal, socketserver

class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.sendall((os.environ['PORT'] + '\n').encode())
        while data := self.request.recv(1 << 18):
            self.request.sendall(data)

class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128

signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
Server(('0.0.0.0', int(os.environ['PORT'])), Echo).serve_forever()
