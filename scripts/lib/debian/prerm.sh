#!/bin/sh
set -e
if [ "$1" = remove ] && grep -qsF '@UNIT_HEADER@' @UNIT_FILE@; then @LAUNCHER@ service:remove >/dev/null; fi
