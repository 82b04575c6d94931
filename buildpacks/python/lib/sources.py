"""Finds the app's dependency file and the Python versions that it supports."""

import os
import re

from texts import read, read_json, read_toml

FILES = ("requirements.txt", "Pipfile.lock", "poetry.lock", "uv.lock", "Pipfile", "pyproject.toml", "setup.py")


def there(folder):
    return [name for name in FILES if os.path.isfile(os.path.join(folder, name))]


def chosen(folder):
    """The first of FILES that declares dependencies, or None."""
    names = there(folder)
    # An empty requirements.txt often only marks the app as Python.
    if "requirements.txt" in names and (names == ["requirements.txt"] or requirement_lines(folder)):
        return "requirements.txt"
    return next((name for name in names if name != "requirements.txt" and _needs_anything(folder, name)), None)


def unused_locks(folder):
    """A note on the lockfiles that the build ignores, or None."""
    used = chosen(folder)
    locks = [name for name in there(folder) if name.endswith(".lock") and name != used]
    return f"Using {used}, not {' or '.join(locks)}: keep only the one that you update" if used and locks else None


def requirement_lines(folder, name="requirements.txt"):
    """The lines of a requirements file, with comments removed and continuations joined."""
    lines = re.sub(r"\\\n", " ", read(os.path.join(folder, name)) or "").split("\n")
    return [line for line in (re.sub(r"(^|\s)#.*", "", line).strip() for line in lines) if line]


def _needs_anything(folder, name):
    if name != "pyproject.toml":
        return True
    project, poetry = _project(folder)
    return bool(project.get("dependencies")) or any(key != "python" for key in poetry)


def python_range(folder, name):
    """The Python range that a file requires, in that file's syntax. None allows any version."""
    if name == "uv.lock":
        return read_toml(os.path.join(folder, name)).get("requires-python")
    if name == "poetry.lock":
        return read_toml(os.path.join(folder, name)).get("metadata", {}).get("python-versions")
    if name == "Pipfile.lock":
        requires = read_json(os.path.join(folder, name)).get("_meta", {}).get("requires", {})
        asked = requires.get("python_version") or requires.get("python_full_version")
        return f"=={'.'.join(asked.split('.')[:2])}.*" if asked else None
    if name == "pyproject.toml":
        project, poetry = _project(folder)
        return project.get("requires-python", poetry.get("python"))
    return None


def is_pypi(url):
    return re.match(r"https?://pypi\.(python\.)?org/", url) is not None


def uv_root():
    """The folder of the app's workspace, or the app's own."""
    return os.environ.get("KITH_UV_WORKSPACE", ".")


def uv_settings(folder):
    project = read_toml(os.path.join(folder, "pyproject.toml")) or {}
    return {**project.get("tool", {}).get("uv", {}), **(read_toml(os.path.join(folder, "uv.toml")) or {})}


def uv_indexes(folder):
    """The indexes that the project and its config vars give uv, in the form of `[[tool.uv.index]]`."""
    defaults = [os.environ.get(key) for key in ("UV_DEFAULT_INDEX", "UV_INDEX_URL")]
    others = " ".join(os.environ.get(key, "") for key in ("UV_INDEX", "UV_EXTRA_INDEX_URL", "UV_FIND_LINKS")).split()
    indexes = []
    for settings in (uv_settings(folder), uv_settings(uv_root())):
        indexes += settings.get("index", [])
        defaults.append(settings.get("index-url"))
        others += settings.get("extra-index-url", []) + settings.get("find-links", [])
    return indexes + [{"url": re.sub(r"^[\w.-]+=", "", url), "default": url in defaults} for url in defaults + others if url]


def has_own_sources(folder):
    """The tool that takes some of the project's packages from another place than PyPI, or None."""
    given = read_toml(os.path.join(folder, "pyproject.toml")) or {}
    if any(not is_pypi(each["url"]) for each in given.get("tool", {}).get("poetry", {}).get("source", []) if "url" in each):
        return "poetry"
    has_index = any(not is_pypi(each.get("url", "")) and not each.get("explicit") for each in uv_indexes(folder))
    return "uv" if has_index or uv_settings(folder).get("sources") else None


def plain(name):
    return re.sub(r"[-_.]+", "-", name).lower()


def private_pins(folder):
    """Maps each package that the project always takes from a private index to that index's URL."""
    poetry = (read_toml(os.path.join(folder, "pyproject.toml")) or {}).get("tool", {}).get("poetry", {})
    pipfile = read_toml(os.path.join(folder, "Pipfile")) or {}
    pins = {}
    for packages, key, indexes in ((uv_settings(folder).get("sources", {}), "index", uv_indexes(folder)),
                                   (poetry.get("dependencies", {}), "source", poetry.get("source", [])),
                                   (pipfile.get("packages", {}), "index", pipfile.get("source", []))):
        urls = {each["name"]: each["url"] for each in indexes if "name" in each and "url" in each and not is_pypi(each["url"])}
        for name, entry in packages.items():
            if isinstance(entry, dict) and entry.get(key) in urls and not {"marker", "extra", "group"} & set(entry):
                pins[plain(name)] = urls[entry[key]]
    return pins


def _project(folder):
    """The table `project` of pyproject.toml, and Poetry's dependencies."""
    given = read_toml(os.path.join(folder, "pyproject.toml"))
    return given.get("project", {}), given.get("tool", {}).get("poetry", {}).get("dependencies", {})
