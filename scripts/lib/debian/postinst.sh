#!/bin/sh
set -e
case $1 in configure | abort-remove) ;; *) exit 0 ;; esac
if [ -e @STAYS_STOPPED@ ]; then exec rm @STAYS_STOPPED@; fi
# install.sh sets up the service itself, because the host may have to join a cluster.
[ -z "$KITH_SKIP_SETUP" ] || exit 0
# An upgrade leaves people's logins alone.
if [ -n "$2" ] && [ -e @UNIT_FILE@ ]; then unset SUDO_USER DOAS_USER; fi
# A port that is in use must not block the package manager.
@LAUNCHER@ service:install || echo 'Fix the problem above, then run: sudo kith service:install' >&2
