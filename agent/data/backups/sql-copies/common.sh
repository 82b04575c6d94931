# shellcheck shell=sh
# Starts each script that reads a restored server. Its arguments: the data's path, the final mark, and then `inspect`, or
# `dump DATABASE [OPTION...]`. See until-mark.ts.
mark=$2
trap 'printf %s "$mark"; sleep 86400' EXIT

wanted() { cat "@LOGIN@/$1"; }
