"""Makes the paths of editable packages relative, because dynos have the app at another path than the build.

Usage: relocate.py BUILD_DIR SITE
"""

import json
import os
import re
import sys
from pathlib import Path
from urllib.parse import unquote, urlsplit


def main():
    app, site = sys.argv[1], Path(sys.argv[2])
    folders = {app, os.path.realpath(app)}
    # In a monorepo, they can be outside the app's folder.
    for record in site.glob("*.dist-info/direct_url.json"):
        origin = json.loads(record.read_bytes())
        if origin.get("dir_info", {}).get("editable"):
            folders.add(unquote(urlsplit(origin["url"]).path).rstrip("/"))
    known = "|".join(map(re.escape, folders))

    def relative(folder):
        return os.path.relpath(os.path.realpath(folder), site.resolve())

    def from_module(found):
        return f"__import__('os').path.realpath(__file__ + {'/../' + relative(found[2])!r}) + {found[1]}"

    for file in site.glob("*.pth"):
        rewrite(file, rf"(?m)^(?:{known})(?=/|$)", lambda found: relative(found[0]))
    # setuptools and hatchling can write an import hook instead, which has the paths as strings.
    for file in site.glob("_*.py"):
        rewrite(file, rf"""(['"])({known})(?=/|\1)""", from_module)


def rewrite(file, pattern, replace):
    text, count = re.subn(pattern, replace, os.fsdecode(file.read_bytes()))
    if count:
        file.write_bytes(os.fsencode(text))


main()
