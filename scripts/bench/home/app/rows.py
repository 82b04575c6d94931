"""An app that rests until it is asked. `POST /commit` stores one small row in SQLite, in the volume at data/."""
import functools
import http.server
import os
import sqlite3


@functools.cache
def database():
    db = sqlite3.connect("data/rows.db", isolation_level=None)
    db.execute("pragma journal_mode=wal")
    db.execute("create table if not exists rows (at)")
    return db


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(204)
        self.end_headers()

    def do_POST(self):
        database().execute("insert into rows values (unixepoch())")
        self.do_GET()


http.server.HTTPServer(("0.0.0.0", int(os.environ["PORT"])), Handler).serve_forever(poll_interval=3600)
