/** Answers with its version, its till, and the sales in its database and on its volume. A broken one runs until /crash. */
export const SERVER = `import glob, os, signal, subprocess, sys, uuid
from http.server import BaseHTTPRequestHandler, HTTPServer

def sql(text):
    psql = sorted(glob.glob('/usr/lib/postgresql/*/bin/psql'))[-1]
    return subprocess.check_output([psql, '-qtA', os.environ['DATABASE_URL'], '-c', text], text=True).strip()

class Till(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == '/crash':
            open('/app/data/crash', 'w').close()
            os._exit(1)
        if self.path == '/sell':
            sql('INSERT INTO sales DEFAULT VALUES')
            open('/app/data/sale-' + uuid.uuid4().hex, 'w').close()
        words = [version, os.environ['TILL_ID'], sql('SELECT count(*) FROM sales'), str(len(glob.glob('/app/data/sale-*')))]
        body = ' '.join(words).encode()
        self.send_response(200)
        self.send_header('content-length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

version = sys.argv[1]
if version == 'migrate':
    sql('CREATE TABLE IF NOT EXISTS sales ()')
    sys.exit(0)
if version == 'broken' and os.path.exists('/app/data/crash'):
    sys.exit(1)
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
HTTPServer(('0.0.0.0', int(os.environ['PORT'])), Till).serve_forever()
`;
