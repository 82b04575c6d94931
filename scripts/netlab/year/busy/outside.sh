# shellcheck shell=sh
# Runs both innocent apps and a PostgreSQL without Kith, in a private mount namespace.
# Arguments: a folder on the host's disk, the notes app, Node, and the rows app.
set -e
rm -rf "$1"
install -d -o nobody "$1" "$1/data"
# PostgreSQL refuses to run as root, and no other user can reach the folder by its own path.
mount -t tmpfs outside /run
mkdir /run/outside
mount --bind "$1" /run/outside
cd /run/outside
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
as_nobody() { setpriv --reuid nobody --regid nogroup --clear-groups "$@"; }
as_nobody initdb --no-sync --no-locale --auth trust --username outside rows
sync --file-system .
PORT=@NOTES_PORT@ python3 -B "$2" &
PORT=@ROWS_PORT@ DATABASE_URL='postgres://outside@127.0.0.1:@SERVER_PORT@/postgres' "$3" "$4" &
as_nobody postgres -D rows -h 127.0.0.1 -p @SERVER_PORT@ -k /run/outside
