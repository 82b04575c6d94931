# shellcheck shell=sh
# Mounts each program in the folder $0 over the installed one, and runs a command. Use it in a private mount namespace.
# A longer PATH would not do, because confined builds take their Engine from /usr.
set -eu
for program in "$0"/*; do
  installed=$(command -v "${program##*/}") || { echo "${program##*/} is missing. Install docker.io." >&2; exit 1; }
  mount --bind "$program" "$installed"
done
exec "$@"
