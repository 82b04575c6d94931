"""A till. POST /NAME records a sale in the log, the volume and the database. Every response shows the state."""
import http.server
import json
import os
import pathlib
import socketserver
import subprocess
import sys
import time

EDITION = pathlib.Path("edition").read_text().strip()
DATA = pathlib.Path("data")
if EDITION == "broken":
    # The lab cuts the uplink meanwhile.
    time.sleep(3)
    sys.exit("This edition does not start")


def query(sql):
    if "DATABASE_URL" not in os.environ:
        return []
    command = ["psql", "-XAtq", os.environ["DATABASE_URL"], "-c", f"CREATE TABLE IF NOT EXISTS sales (name text); {sql}"]
    return subprocess.run(command, capture_output=True, check=True, text=True, timeout=8).stdout.split()


class Till(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        name = self.path[1:]
        query(f"INSERT INTO sales VALUES ('{name}')")
        with open(DATA / f"{name}.sale", "wb") as receipt:
            receipt.write(os.urandom(int(self.headers.get("Receipt-Bytes", 1))))
            receipt.flush()
            os.fsync(receipt)
        print("sold", name)
        self.do_GET()

    def do_GET(self):
        state = {
            "edition": EDITION,
            "id": os.environ.get("TILL_ID"),
            "client": self.headers["X-Forwarded-For"],
            "rows": query("SELECT DISTINCT name FROM sales ORDER BY 1"),
            "files": sorted(path.stem for path in DATA.glob("*.sale")),
            "bytes": sum(path.stat().st_size for path in DATA.glob("*.sale")),
        }
        body = json.dumps(state).encode()
        self.send_response(500 if EDITION == "failing" else 200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


socketserver.ThreadingTCPServer(("", int(os.environ["PORT"])), Till).serve_forever()
