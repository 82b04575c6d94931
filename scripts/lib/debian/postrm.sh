#!/bin/sh
set -e
# dpkg deletes /opt if it is empty.
mkdir -p /opt
[ "$1" = purge ] || exit 0
# Another installation may have taken over the data since the package was removed.
[ ! -e @UNIT_FILE@ ] || exit 0
. ../../../cli/lib/hosts/service/shell/delete-data.sh
