# shellcheck shell=sh
# A look whose process cannot be killed keeps its pipe open as descriptor 3, and so does not end.
while IFS=: read -r id depth path; do
  timeout -s KILL @LOOK_SECONDS_MAX@ sh -c "$1" sh "$depth" "$path" </dev/null 2>/dev/null 3>&1 | {
    while IFS= read -r line; do printf '%s %s\n' "$id" "$line"; done
    echo "$id end"
  } &
  jobs >/dev/null
done
