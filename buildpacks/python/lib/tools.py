"""Runs uv or Poetry on the app's virtual environment, with the index and the certificates that pip would use.

Usage: tools.py choose VERSION              prints `TOOL REQUIREMENT [NOTE]` if the app is a project of one of them
       tools.py public TOOL FOLDER          prints the locked packages that pip must fetch from a mirror
       tools.py run TOOL FOLDER ARGUMENT…   FOLDER holds the installed tool
"""

import contextlib
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from sources import chosen, has_own_sources, is_pypi, plain, python_range, unused_locks, uv_indexes, uv_root, uv_settings
from texts import read_toml

VERSIONS = {"uv": ">=0.9,<0.15", "poetry": ">=2.2,<3"}
VENV = Path(".kith/python").absolute()
SYSTEM_CAS = "/etc/ssl/certs/ca-certificates.crt"
# As config vars, these would choose another Python or contradict our flags.
UNWANTED = ("UV_FROZEN", "UV_LOCKED", "UV_MANAGED_PYTHON", "UV_SYSTEM_PYTHON", "CONDA_DEFAULT_ENV")


def pip_options():
    """pip's settings, from its variables and its files."""
    from pip._internal.commands import create_command

    return create_command("install").parse_args([])[0]


def choose(version):
    from ranges import allows

    name, project = chosen("."), read_toml("pyproject.toml")
    if project is None or name not in ("uv.lock", "poetry.lock", "pyproject.toml", "setup.py"):
        return
    tables, backend = project.get("tool", {}), project.get("build-system", {}).get("build-backend", "")
    pip = pip_options()
    if pip.no_index or not allows(python_range(".", name) or "*", version):
        return
    if name.endswith(".lock"):
        tool = name.removesuffix(".lock")
    elif has_own_sources("."):
        tool = has_own_sources(".")
    elif name == "setup.py" or pip.extra_index_urls or pip.find_links:
        # Only pip would look for packages in those places.
        return
    elif "poetry" in tables or backend.startswith("poetry"):
        tool = "poetry"
    else:
        tool = "uv" if "uv" in tables or backend == "uv_build" else None
    if tool == "uv" and is_in_own_lock(project):
        wanted = uv_settings(uv_root()).get("required-version", VERSIONS[tool]).replace(" ", "")
        print(tool, f"uv{'==' if wanted[:1].isdigit() else ''}{wanted}", unused_locks(".") or "")
    elif tool == "poetry":
        print(tool, f"poetry{VERSIONS[tool]}", unused_locks(".") or "")


def is_in_own_lock(project):
    """uv finds a lockfile in a parent folder only for the members of that workspace."""
    if uv_root() == ".":
        return True
    return plain(project.get("project", {}).get("name", "")) in uv_lock().get("manifest", {}).get("members", [])


def uv_lock():
    return read_toml(os.path.join(uv_root(), "uv.lock")) or {}


def registry_of(package):
    return package.get("source", {}).get("registry", "")


def public(tool, folder):
    """uv.lock names the files on PyPI itself, and uv has no setting that fetches them from a mirror."""
    packages = uv_lock().get("package", []) if tool == "uv" else []
    if is_pypi(pip_options().index_url) or not any(is_pypi(registry_of(each)) for each in packages):
        return
    others = {f"--no-emit-package={each['name']}" for each in packages if not is_pypi(registry_of(each))}
    run(tool, folder, "export", "--frozen", "--no-default-groups", "--no-header", "--no-annotate", *others)


def run(tool, folder, *arguments):
    pip = pip_options()
    mirror = None if is_pypi(pip.index_url) else pip.index_url
    scratch = tempfile.gettempdir()
    env = {key: value for key, value in os.environ.items() if key not in UNWANTED}
    env.update(VIRTUAL_ENV=str(VENV), NO_COLOR="1", PYTHONDONTWRITEBYTECODE="1")
    if pip.proxy:
        env.update(http_proxy=pip.proxy, https_proxy=pip.proxy)
    files = dict.fromkeys([SYSTEM_CAS, pip.cert, *map(env.get, ("SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"))])
    if bundle := b"\n".join(Path(file).read_bytes() for file in files if file and os.path.isfile(file)):
        env["SSL_CERT_FILE"] = env["REQUESTS_CA_BUNDLE"] = os.path.join(scratch, "python-cas.pem")
        Path(env["SSL_CERT_FILE"]).write_bytes(bundle)
    with contextlib.ExitStack() as stack:
        # Poetry would skip the packages that this host has from Debian.
        stack.enter_context(changed(VENV / "pyvenv.cfg", rb"(?<=system-site-packages = )true", "false"))
        if tool == "poetry":
            env.update(POETRY_CACHE_DIR=f"{scratch}/poetry", POETRY_KEYRING_ENABLED="false", POETRY_NO_INTERACTION="1")
            env.update(KITH_MIRROR=mirror or "", KITH_TRUSTED_HOSTS=" ".join(pip.trusted_hosts))
            command = ["/usr/bin/python3", "-IS", os.path.join(os.path.dirname(__file__), "start_poetry.py"), folder]
        else:
            # With any other name of this Python, uv would replace the environment.
            env.update(UV_PROJECT_ENVIRONMENT=str(VENV), UV_PYTHON=str(VENV / "bin/python"), UV_PYTHON_DOWNLOADS="never")
            env.update(UV_CACHE_DIR=f"{scratch}/uv", UV_LINK_MODE="copy", UV_NO_PROGRESS="1")
            if pip.trusted_hosts:
                env.setdefault("UV_INSECURE_HOST", " ".join(pip.trusted_hosts))
            if mirror and uv_takes(mirror):
                env["UV_DEFAULT_INDEX"] = mirror
                # Otherwise uv would take the other index for a change of the project.
                pypi = rb'(?<=registry = ")https://pypi\.org/simple/?(?=")'
                stack.enter_context(changed(Path(uv_root(), "uv.lock"), pypi, without_login(mirror)))
            command = [os.path.join(folder, "bin/uv")]
        status = subprocess.run([*command, *arguments], env=env, stdin=subprocess.DEVNULL, check=False).returncode
    sys.exit(status)


def uv_takes(mirror):
    """Whether the mirror can be uv's default index. It must replace only PyPI, and never an index of the project."""
    indexes = uv_indexes(".")
    if any(index.get("default") or is_pypi(index.get("url", "")) for index in indexes):
        return False
    known = {without_login(url).rstrip("/") for url in (mirror, *(index.get("url", "") for index in indexes))}
    locked = {registry_of(each) for each in uv_lock().get("package", [])}
    return all("://" not in url or is_pypi(url) or url.rstrip("/") in known for url in locked)


def without_login(url):
    return re.sub(r"(?<=://)[^/]*@", "", url)


@contextlib.contextmanager
def changed(path, pattern, replacement):
    """Edits a file, if it exists, for the length of a `with` block."""
    if not path.is_file():
        yield
        return
    before = path.read_bytes()
    path.write_bytes(re.sub(pattern, lambda _: replacement.encode(), before))
    try:
        yield
    finally:
        path.write_bytes(before)


{"choose": choose, "public": public, "run": run}[sys.argv[1]](*sys.argv[2:])
