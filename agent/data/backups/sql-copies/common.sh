# shellcheck shell=sh
# Starts each script that reads a restored server. Its arguments: the data's path, the final mark, and then `inspect`, or
# `dump DATABASE [OPTION...]`. Only the first verdict counts. See marked-output.ts.
# shellcheck disable=SC2034 # `verdict` prints it.
KITH_MARK=$2
trap '(verdict untried "its script ended early"); sleep 86400' EXIT

wanted() { cat "@LOGIN@/$1"; }
