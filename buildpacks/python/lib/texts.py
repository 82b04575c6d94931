"""Reads the app's text files."""

import json
import os
import sys

try:
    import tomllib
except ImportError:  # Python 3.10 and older: pip includes the same parser.
    from pip._vendor import tomli as tomllib


def read(path):
    """Returns the text with LF line endings, or None if the file is missing."""
    if not os.path.isfile(path):
        return None
    with open(path, encoding="utf-8-sig", errors="replace") as file:
        return file.read()


def read_toml(path):
    return _parse(path, tomllib.loads)


def read_json(path):
    return _parse(path, json.loads)


def _parse(path, parse):
    text = read(path)
    if text is None:
        return None
    try:
        return parse(text)
    except ValueError as error:
        refuse(f"Cannot read {path}: {error}")


def refuse(*lines):
    """Prints the reason for `fail` in bin/compile, and exits with status 1."""
    print("\n".join(lines))
    sys.exit(1)
