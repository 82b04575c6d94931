"""Starts the Poetry in FOLDER. Poetry has no setting for a mirror of PyPI, so this puts KITH_MIRROR in its place.

Usage: start_poetry.py FOLDER ARGUMENT…
"""

import os
import sys
from urllib.parse import unquote, urlsplit

sys.path.append(sys.argv.pop(1))


def use_mirror(url):
    from poetry.config.config import Config
    from poetry.repositories import pypi_repository
    from poetry.repositories.legacy_repository import LegacyRepository

    plain = url._replace(netloc=url.netloc.rpartition("@")[2]).geturl()
    if url.username:
        os.environ["POETRY_HTTP_BASIC_KITHMIRROR_USERNAME"] = unquote(url.username)
        os.environ["POETRY_HTTP_BASIC_KITHMIRROR_PASSWORD"] = unquote(url.password or "")
    if {url.hostname, f"{url.hostname}:{url.port}"} & set(os.environ["KITH_TRUSTED_HOSTS"].split()):
        os.environ["POETRY_CERTIFICATES_KITHMIRROR_CERT"] = "false"

    class Mirror(LegacyRepository):
        def __init__(self, config=None, **options):
            # As a variable, this would hide the project's sources from the search for logins.
            config = config or Config.create()
            config.merge({"repositories": {"kithmirror": {"url": plain}}})
            super().__init__("kithmirror", plain, config=config, **options)
            # Poetry looks for a locked package without a source under this name, which the constructor rejects.
            self._name = "PyPI"

    pypi_repository.PyPiRepository = Mirror


if os.environ["KITH_MIRROR"]:
    use_mirror(urlsplit(os.environ["KITH_MIRROR"]))

from poetry.console.application import main

sys.exit(main())
