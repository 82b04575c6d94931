"""Some Procfiles run `gunicorn 'kith_wsgi:load("PROJECT.wsgi")'`, which was once the default command."""
import importlib


def load(module):
    return importlib.import_module(module).application
