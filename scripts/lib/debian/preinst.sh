#!/bin/sh
set -e
if [ "$1" = install ] && [ -e @PROGRAM_DIR@/.installed ]; then
  # Replace the copy that service:install made.
  rm -rf @PROGRAM_DIR@
elif [ "$1" = install ] && [ -e @LAUNCHER@ ]; then
  echo '@PROGRAM_DIR@ contains another copy of Kith. Move it elsewhere and try again.' >&2
  exit 1
fi
rm -f @STAYS_STOPPED@
if [ "$1" = upgrade ] && ! systemctl is-active --quiet kith; then touch @STAYS_STOPPED@; fi
