"""Keeps a SQLite database open. Between /write and /rest it commits all the time. Each page counts and checks the rows."""
import os, signal, sqlite3, sys, threading, time
from http.server import BaseHTTPRequestHandler, HTTPServer

db = sqlite3.connect(sys.argv[1], isolation_level=None, check_same_thread=False)
db.executescript("""
    pragma journal_mode = wal; pragma synchronous = off; pragma wal_autocheckpoint = 50;
    create table if not exists notes (body); create index if not exists bodies on notes (body);
    create table if not exists twins (body)""")
turn, writing = threading.Lock(), threading.Event()

def add():
    db.executescript("begin; insert into notes values (hex(randomblob(100))); insert into twins values (1); commit")

def keep_writing():
    while writing.wait():
        with turn:
            if writing.is_set(): add()
        time.sleep(0.02)

class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        with turn:
            if self.path in ('/add', '/write'): add()
            if self.path == '/write': writing.set()
            if self.path == '/rest': writing.clear()
            notes, twins, check = db.execute(
                'select (select count(*) from notes), (select count(*) from twins), * from pragma_integrity_check').fetchone()
        body = (str(notes) if (notes, check) == (twins, 'ok') else f'{notes} notes, {twins} twins, {check}').encode()
        # Only a dyno knows the server's address on its host.
        if self.path == '/database': body = os.environ['DATABASE_URL'].encode()
        self.send_response(200)
        self.send_header('content-length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

threading.Thread(target=keep_writing, daemon=True).start()
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
HTTPServer(('127.0.0.1', int(os.environ['PORT'])), Page).serve_forever()
