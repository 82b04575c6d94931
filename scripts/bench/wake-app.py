# Listens 100 ms after its first instruction, and answers with the time at which it did.
import os, socket, sys, time
time.sleep(max(0, float(sys.argv[1]) + 0.1 - time.time()))
server = socket.create_server(('0.0.0.0', int(os.environ['PORT'])))
body = b'%f' % (time.time() * 1000)
while True:
    with server.accept()[0] as client:
        if client.recv(65536):
            client.sendall(b'HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: %d\r\n\r\n%s' % (len(body), body))
