/** Allows for disks that spin up, and for a short loss of the network. */
export const LOOK_SECONDS_MAX = 30;

/**
 * `stat -f` makes autofs mount the folder and reaches a network server, but needs no right to read the folder. A dyno may
 * have chosen a link's target, so that must not add lines.
 */
const LOOK = String.raw`
if error=$(stat -f "$2" 2>&1 >/dev/null); then stat -c "inode %i" "$2"; else echo "error $error"; fi
real=$(readlink -f "$2") || real=$(dirname "$2x")
case $real in *[[:cntrl:]]*) real=/ ;; esac
printf 'real %s\n' "$real"
[ "$1" = list ] && first=$(find "$2" -mindepth 1 -maxdepth 1 -print -quit) && [ -z "$first" ] && echo empty
related() {
  REAL=$real/ awk -v key="$1" -v field="$2" '$1 !~ /^#/ {
    point = $field; gsub(/\\040/, " ", point); sub(/\/+$/, "", point); point = point "/"
    if (index(ENVIRON["REAL"], point) == 1 || index(point, ENVIRON["REAL"]) == 1) print key, $0
  }' "$3"
}
related fstab 2 /etc/fstab
related mount 5 /proc/self/mountinfo
`;

/** A look whose process cannot be killed keeps its pipe open as descriptor 3, and so does not end. */
const LOOP = String.raw`
while IFS=: read -r id depth path; do
  timeout -s KILL ${LOOK_SECONDS_MAX} sh -c "$1" sh "$depth" "$path" </dev/null 2>/dev/null 3>&1 | {
    while IFS= read -r line; do printf '%s %s\n' "$id" "$line"; done
    echo "$id end"
  } &
  jobs >/dev/null
done
`;

/** Arguments for `sh`. It reads lines `ID:DEPTH:PATH/`, and answers each with lines that start with the id. */
export const LOOK_ARGS: readonly string[] = ['-c', LOOP, 'kith-folders', LOOK];
export const LOOK_ENV = { LC_ALL: 'C', PATH: '/usr/bin:/bin:/run/current-system/sw/bin' } as const;
