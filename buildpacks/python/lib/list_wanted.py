"""Prints all requirements of the install steps. Exits with 1 if the same list could mean other code in the next build.

Usage: list_wanted.py STEPS, with the output of requirements.py
"""

import os
import re
import sys

from sources import requirement_lines

INCLUDE = re.compile(r"(?:-[rc]|--requirement|--constraint)[\s=]*(\S+)")
OPTION = re.compile(r"(-i|--((extra-)?index-url|trusted-host|(no|only|prefer)-binary|require-hashes))\b[^$]*")
# A name and its versions, but no folder, archive, URL or variable.
PACKAGE = re.compile(r"(?!\S*\.(whl|zip|tar|tgz)\b)\w[^/@$]*")


def list_file(path, seen):
    if path in seen or not os.path.isfile(path):
        sys.exit(1)
    for line in requirement_lines(*os.path.split(path)):
        print(line)
        if included := INCLUDE.fullmatch(line):
            list_file(os.path.normpath(os.path.join(os.path.dirname(path), included[1])), [*seen, path])
        elif not OPTION.fullmatch(line) and not PACKAGE.fullmatch(line):
            sys.exit(1)


for step in sys.argv[1].splitlines():
    if step.startswith("pip "):
        options, _, file = step.partition(" -r ")
        print(options)
        list_file(file, [])
