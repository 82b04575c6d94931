# shellcheck shell=bash
# The profile of an app in a folder of its slug. A line before this one sets $HOME to that folder.
cd "$HOME" || exit
for KITH_FILE in "$HOME"/.profile.d/*.sh "$HOME"/.profile; do [ ! -f "$KITH_FILE" ] || . "$KITH_FILE"; done
