import os, re, socket, time
server = socket.create_server(('0.0.0.0', int(os.environ['PORT'])))
while True:
    with server.accept()[0] as client:
        request = client.recv(65536)
        if request:
            client.sendall(b'HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n')
    if order := re.match(rb'GET /(\d+)/(\d+)', request):
        rate, count, began = int(order[1]), int(order[2]), time.monotonic()
        for done in range(0, count, 500):
            time.sleep(max(0, began + done / rate - time.monotonic()))
            os.write(1, (b'x' * 99 + b'\n') * 500)
        os.write(1, b'over\n')
