# shellcheck shell=bash
# Exits with 3 if a dyno of the built app in $1 would not find the program $2.
HOME=$1 PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
cd "$HOME" || exit 0
for KITH_FILE in .profile.d/*.sh; do [ ! -f "$KITH_FILE" ] || . "$KITH_FILE"; done
command -v "$2" && exit 0
# A link may lead into /app, which only dynos have.
IFS=:
for folder in $PATH; do [ ! -L "$folder/$2" ] || exit 0; done
exit 3
