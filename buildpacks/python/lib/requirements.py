"""Prints the install steps, one per line: `title TEXT`, `info TEXT`, `outdated FILE REASON`, `pip ARGUMENT…` (for
`pip install`) or `download ARGUMENT…`. It reads the files of uv and Poetry for builds that cannot use those tools.

Usage: requirements.py BUILD_DIR OUT_DIR VERSION [offline]. Requirements of lockfiles are written to files in OUT_DIR.
"""

import contextlib
import glob
import os
import re
import sys

from sources import chosen as choose, has_own_sources, is_pypi, plain, private_pins, python_range, requirement_lines, unused_locks
from texts import read, read_toml, refuse

# `pip freeze` lists these on Windows, but they cannot be installed elsewhere.
WINDOWS_ONLY = {"pywin32", "pywin32-ctypes", "pypiwin32", "pywinpty", "windows-curses", "wmi", "win32-setctime"}


def main():
    folder, out, version, *offline = sys.argv[1:]
    os.chdir(folder)
    chosen = choose(".")
    if note := unused_locks("."):
        say("info", note)
    if chosen in ("pyproject.toml", "setup.py") and not offline and (tool := has_own_sources(".")):
        refuse(f"This project has its own package sources, which only {tool} can follow without a lockfile.",
               f"pip could install public packages in their place. Run `{tool} lock`, commit {tool}.lock, and push again.")
    if chosen is None and os.environ.get("KITH_STRICT_BUILD") and not offline and (django := generating_django()):
        say("title", f"Installing Django {django} and gunicorn, because this Django project lists no requirements")
        say("info", "To choose the packages yourself, list them in requirements.txt")
        say("pip", f"Django~={django}.0", "gunicorn")
    elif chosen is None:
        say("info", "No requirements.txt and no lockfile: nothing to install")
    elif chosen == "requirements.txt":
        say("title", "Installing requirements with pip")
        lines = requirement_lines(".")
        if not offline and not any(re.match(r"-[ircf]|--(?:extra-)?index|--(?:req|con|find)", line) for line in lines):
            must_stay_private([line for line in lines if "--hash" not in line and "@" not in line], chosen,
                              "Add --index-url or hashes to it, or delete it so that Kith uses the project's own files.")
        install_requirements(lines)
    elif chosen == "setup.py":
        say("title", "Installing dependencies from setup.py with pip")
        has_backend = "build-system" in (read_toml("pyproject.toml") or {})
        say("pip", *([] if has_backend else ["--no-build-isolation"]), ".")
    else:
        install_plan(chosen, out, version, offline)


def generating_django():
    """The release series, such as 5.2, that `django-admin startproject` has noted in the settings."""
    for path in sorted(glob.glob("*/settings.py")) if os.path.isfile("manage.py") else []:
        if found := re.search(r"startproject' using Django (\d+\.\d+)", read(path) or ""):
            return found[1]
    return None


def must_stay_private(public, file, remedy):
    """Refuses if the project takes one of the `public` requirements from a private index that pip does not use."""
    pins = {}
    # A damaged file must not fail a build that does not use it.
    with contextlib.suppress(SystemExit, AttributeError, TypeError), contextlib.redirect_stdout(None):
        pins = private_pins(".")
    for name in (plain(re.match(r"[\w.-]*", line)[0]) for line in public):
        place = re.sub(r".*(?:://|@)", "", pins.get(name, "")).rstrip("/")
        if place and not any(place in os.environ.get(key, "") for key in ("PIP_INDEX_URL", "PIP_EXTRA_INDEX_URL")):
            refuse(f"The project takes {name} from a private index, but {file} would install the public package.", remedy)


def install_requirements(lines):
    """Passes requirements.txt to pip, or a corrected copy if it has entries specific to the author's computer."""
    mended = [mend(line) for line in lines]
    if mended == lines:
        say("pip", "-r", "requirements.txt")
        return
    # Write it next to the original, so that relative paths still resolve.
    with open(".kith-requirements.txt", "w", encoding="utf-8") as file:
        file.write("\n".join(line for line in mended if line is not None) + "\n")
    say("pip", "-r", ".kith-requirements.txt")


def mend(line):
    name = re.match(r"[\w.-]*", line)[0]
    key = plain(name)
    if key in WINDOWS_ONLY and ";" not in line:
        say("info", f"Skipping {name}, which is for Windows only")
        return None
    if key == "pkg-resources":
        # Debian's `pip freeze` lists a part of setuptools as a package.
        return None
    if re.match(r"[\w.-]+ @ file:///", line):
        say("info", f"Using any version of {name}: requirements.txt points to a file on another computer")
        return name
    editable = re.match(r"(?:-e|--editable)[\s=]\s*(.+)", line)
    # An editable install would break, because the app has a different path at run time.
    return editable[1].strip("\"'") if editable else line


def install_plan(chosen, out, version, offline):
    try:
        import locks
    except ImportError:
        refuse("This host has no pip for its Python.", "Install the package python3-pip on every peer, or push to one that has it.")
    readers = {"uv.lock": locks.uv, "poetry.lock": locks.poetry, "Pipfile.lock": locks.pipenv,
               "Pipfile": locks.pipfile, "pyproject.toml": locks.pyproject}
    locks.must_suit(chosen, python_range(".", chosen), version)
    plan = readers[chosen](".", version)
    say("title", f"Installing dependencies from {chosen} with pip")
    if plan.versions is None:
        say("info", "No lockfile: installing the newest matching versions, which may change between builds")
        install_unlocked(plan, out)
        return
    if not offline:
        must_stay_private([each.text for each in plan.wanted if each.index is not None and not is_private(each)], chosen,
                          f"Update {chosen}, commit it, and push again.")
    declaring = "Pipfile" if chosen == "Pipfile.lock" else "pyproject.toml"
    if os.path.isfile(declaring) and (need := locks.unmet(readers[declaring](".", version), plan.versions)):
        say("outdated", chosen, f"it lacks {need}, which {declaring} requires")
    # pip cannot mix hashed and unhashed requirements in one run. A hash rules out a public package of the same name.
    extra = [f"--extra-index-url {url}" for url in plan.indexes]
    groups = {"hashed": (extra, [each for each in plan.wanted if each.hashes]),
              "plain": (extra, [each for each in plan.wanted if not each.hashes and not is_private(each)]),
              **private_groups([each for each in plan.wanted if not each.hashes])}
    for name, (options, wanted) in groups.items():
        if wanted:
            say("pip", "--no-deps", "-r", write_list(out, name, options, wanted))


def install_unlocked(plan, out):
    """pip takes the highest version in any index, unless it is given the package's file."""
    groups = private_groups([each for each in plan.wanted if each.index != plan.only_index])
    if plan.only_index and (public := [each for each in plan.wanted if is_pypi(each.index or "")]):
        groups["public"] = ([], public)
    for name, (options, wanted) in groups.items():
        say("download", "--no-deps", "--dest", f"{out}/files", "-r", write_list(out, name, options, wanted))
    options = [f"--index-url {plan.only_index}"] if plan.only_index else [f"--extra-index-url {url}" for url in plan.indexes]
    if plan.wanted:
        say("pip", *([f"{out}/files/*"] if groups else []), "-r", write_list(out, "plain", options, plan.wanted))


def is_private(wanted):
    return bool(wanted.index) and not is_pypi(wanted.index)


def private_groups(wanted):
    """One list for each private index. In a file, these options also drop the extra indexes of pip's settings."""
    indexes = dict.fromkeys(each.index for each in wanted if is_private(each))
    return {
        f"private-{number}": ([f"--index-url {index}"] if "://" in index else ["--no-index", f"--find-links {os.path.abspath(index)}"],
                              [each for each in wanted if each.index == index])
        for number, index in enumerate(indexes)
    }


def write_list(out, name, options, wanted):
    path = os.path.join(out, f"{name}.txt")
    lines = [" ".join([each.text, *(f"--hash={digest}" for digest in each.hashes)]) for each in wanted]
    with open(path, "w", encoding="utf-8") as file:
        file.writelines(f"{line}\n" for line in options + lines)
    return path


def say(*words):
    print(*words)


main()
