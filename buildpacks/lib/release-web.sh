#!/usr/bin/env bash
# release-web.sh BUILD_DIR PACK_DIR: prints the web command that bin/compile chose. Fails if there is none and the app has no Procfile.
PACK_DIR=$2
if [ -f "$PACK_DIR/web" ]; then
  printf 'default_process_types:\n  web: %s\n' "$(cat "$PACK_DIR/web")"
elif [ -f "$PACK_DIR/why-not" ] && ! compgen -G "$1/[Pp][Rr][Oo][Cc][Ff][Ii][Ll][Ee]" >/dev/null; then
  while IFS= read -r line; do echo " !     $line" >&2; done <"$PACK_DIR/why-not"
  exit 1
else
  echo 'default_process_types: {}'
fi
