"""Gives chunked uploads a length. Without CONTENT_LENGTH, Django reads an empty body and reports no error."""
import importlib
import shutil
import tempfile

MEMORY_BYTES_MAX = 1 << 20


def load(module):
    """Returns the WSGI application of a module, for gunicorn."""
    application = importlib.import_module(module).application

    def with_length(environ, start_response):
        if environ.get("HTTP_TRANSFER_ENCODING", "").lower() == "chunked":
            # A streamed response may still read the body, so the file lives as long as the request.
            body = tempfile.SpooledTemporaryFile(MEMORY_BYTES_MAX)
            shutil.copyfileobj(environ["wsgi.input"], body)
            environ.update({"wsgi.input": body, "CONTENT_LENGTH": str(body.tell())})
            del environ["HTTP_TRANSFER_ENCODING"]
            body.seek(0)
        return application(environ, start_response)

    return with_length
