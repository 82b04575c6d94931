"""Puts the app's code on Python's path. Unless uv or Poetry has installed the project, also adds its commands and version.

Usage: link_project.py BUILD_DIR TARGET SITE
"""

import os
import re
import sys

from texts import read_toml

SCRIPT = """#!/usr/bin/env python3
import sys
from {module} import {first}
sys.exit({call}())
"""


def main():
    folder, target, site = sys.argv[1:]
    given = read_toml(os.path.join(folder, "pyproject.toml"))
    if given is None:
        return
    with open(os.path.join(site, "kith-project.pth"), "w", encoding="utf-8") as file:
        file.writelines(f"{os.path.relpath(os.path.join(folder, name), site)}\n" for name in (".", "src"))
    project, poetry = given.get("project", {}), given.get("tool", {}).get("poetry", {})
    name = project.get("name", poetry.get("name"))
    if not isinstance(name, str):
        return
    stem = re.sub(r"[-_.]+", "_", name)
    if any(re.fullmatch(rf"{re.escape(stem)}-[^-]+\.dist-info", each, re.IGNORECASE) for each in os.listdir(site)):
        return
    scripts = {**poetry.get("scripts", {}), **project.get("scripts", {})}
    os.makedirs(os.path.join(target, "bin"), exist_ok=True)
    for command, entry in scripts.items():
        module, _, call = (entry if isinstance(entry, str) else entry.get("reference", "")).partition(":")
        call = call.split("[")[0].strip()
        if not re.fullmatch(r"[\w.-]+", command) or not re.fullmatch(r"[\w.]+", module.strip()) or not re.fullmatch(r"[\w.]+", call):
            continue
        path = os.path.join(target, "bin", command)
        with open(path, "w", encoding="utf-8") as file:
            file.write(SCRIPT.format(module=module.strip(), first=call.split(".")[0], call=call))
        os.chmod(path, 0o755)
    version = project.get("version", poetry.get("version", "0"))
    info = os.path.join(site, f"{stem}-{version}.dist-info")
    os.makedirs(info, exist_ok=True)
    with open(os.path.join(info, "METADATA"), "w", encoding="utf-8") as file:
        file.write(f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n")


main()
