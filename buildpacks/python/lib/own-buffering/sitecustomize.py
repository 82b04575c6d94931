"""Makes gunicorn give chunked bodies a length. It is loaded only in exports, which have no router."""
import pathlib
import shutil
import tempfile

MEMORY_BYTES_MAX = 1 << 20


def create_with_length(*args, **options):
    response, environ = plain_create(*args, **options)
    if environ.pop("HTTP_TRANSFER_ENCODING", None):
        body = tempfile.SpooledTemporaryFile(MEMORY_BYTES_MAX)
        shutil.copyfileobj(environ["wsgi.input"], body)
        environ.update({"wsgi.input": body, "CONTENT_LENGTH": str(body.tell())})
        body.seek(0)
    return response, environ


if b"gunicorn" in pathlib.Path("/proc/self/cmdline").read_bytes():
    from gunicorn.http import wsgi

    plain_create, wsgi.create = wsgi.create, create_with_length
