#!/bin/sh
# The pre-receive hook of every repository. It inherits a socket to the agent as descriptor 3. The hook sends the ref
# updates, then prints each line that it receives, which the client shows as `remote: …`. The line with this push's
# one-time secret is the verdict. A push that bypasses the agent has no descriptor 3 and is rejected.
{
  printf '%s\n' "$GIT_OBJECT_DIRECTORY" "$GIT_ALTERNATE_OBJECT_DIRECTORIES" || exit 1
  cat
  echo
} >&3 || exit 1
while IFS= read -r line <&3; do
  case "$line" in
    "$KITH_VERDICT accept") exit 0 ;;
    "$KITH_VERDICT reject") exit 1 ;;
    *) printf '%s\n' "$line" ;;
  esac
done
exit 1
