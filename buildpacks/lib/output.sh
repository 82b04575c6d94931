# Helpers shared by all bundled buildpacks: output, config vars and caching.

title() { echo "-----> $*"; }
info() { echo "       $*"; }
indent() { sed -u 's/^/       /'; }

warn() {
  echo
  for line in "$@"; do echo " !     $line"; done
  echo
}

# fail LINE...: prints the lines and fails the build.
fail() {
  warn "$@"
  exit 1
}

# if_said LOG PATTERN HINT: adds the hint to HINTS if the log shows its cause. Follow it with `fail LINE "${HINTS[@]}"`.
# src/deploys/builds/failure-causes.ts has the causes that all languages share.
HINTS=()
if_said() { if grep -qaiE -- "$2" "$1"; then HINTS+=("$3"); fi; }

# The time between two counts, and the waits before each notice of silence. These end, so that a stuck build still does.
COUNT_SECONDS=10 SILENCE_SECONDS=(30 60 120)

# count_lines [LABEL PATTERN]...: replaces the lines that match a pattern with "LABEL: COUNT". An empty label only hides them.
count_lines() {
  # In a UTF-8 locale, `read` takes the end of a line for a part of an invalid character before it.
  local LC_ALL=C rules=("$@") counts=() line='' part at status silences=0 printed=$SECONDS
  while :; do
    status=0
    IFS= read -r ${SILENCE_SECONDS[silences]:+-t "${SILENCE_SECONDS[silences]}"} part || status=$?
    line+=$part
    if [ "$status" -gt 128 ]; then
      echo 'Still working...'
      silences=$((silences + 1))
      continue
    fi
    [[ $status = 0 || -n $line ]] || break
    for ((at = 0; at < $#; at += 2)); do [[ ! $line =~ ${rules[at + 1]} ]] || break; done
    [ -z "${rules[at]:-}" ] || counts[at]=$((${counts[at]:-0} + 1))
    if [ "$at" -ge $# ]; then printf '%s\n' "$line" && printed=$SECONDS
    elif [ $((SECONDS - printed)) -ge "$COUNT_SECONDS" ]; then
      if [ -n "${rules[at]}" ]; then echo "${rules[at]} so far: ${counts[at]}"; else echo 'Still working...'; fi
      printed=$SECONDS
    fi
    line='' silences=0
  done
  for at in "${!counts[@]}"; do echo "${rules[at]}: ${counts[at]}"; done
}

# cannot_start TYPE LINE...: fails the build for web. Other process types may never be scaled up, so it only warns.
cannot_start() { if [ "$1" = web ]; then fail "${@:2}"; else warn "${@:2}"; fi; }

# own_node ARGUMENT...: runs a buildpack's script with Kith's Node.js. The app's, which is first on PATH, may be too old.
own_node() { "${KITH_BUILD_NODE:-node}" "$@"; }

# is_own_var NAME: whether a config var with this name would break the build. `*` is the glob of an empty folder.
is_own_var() {
  case "$1" in
    PATH | HOME | TMPDIR | SHELL | BASH_ENV | ENV | IFS | LD_PRELOAD | LD_LIBRARY_PATH | GIT_DIR | '*') return 0 ;;
  esac
  return 1
}

# load_config ENV_DIR: reads config vars into CONFIG for with_config, except those that would break the build. They are
# not exported, because names such as TARGET or PYTHON would clash with the buildpack's variables.
load_config() {
  local file name
  CONFIG=()
  [ -d "$1" ] || return 0
  for file in "$1"/*; do
    name=$(basename "$file")
    is_own_var "$name" || { [ -f "$file" ] && CONFIG+=("$name=$(cat "$file")"); } || true
  done
}

# with_config COMMAND...: runs a program with the app's config vars on top of our environment.
with_config() { env "${CONFIG[@]}" "$@"; }

# keep FOLDER NAME: replaces the cached copy of FOLDER. An interrupted copy is never used.
keep() {
  rm -rf "$CACHE_DIR/$2" "$CACHE_DIR/$2.new"
  cp -a "$1" "$CACHE_DIR/$2.new" && mv "$CACHE_DIR/$2.new" "$CACHE_DIR/$2"
}

# cache_for NAME RUNTIME: empties a cache that was filled for another runtime or C library, because it has compiled code.
cache_for() {
  local key
  key="$2 $(getconf GNU_LIBC_VERSION 2>/dev/null || true)"
  [ "$key" != "$(cat "$CACHE_DIR/$1.for" 2>/dev/null)" ] || return 0
  rm -rf "${CACHE_DIR:?}/$1"
  mkdir -p "$CACHE_DIR" && echo "$key" >"$CACHE_DIR/$1.for"
}

# default_concurrency SCRIPT: lets SCRIPT set WEB_CONCURRENCY in dynos. Heroku's buildpacks write the same file, so the
# app's last language decides.
default_concurrency() {
  install -D -m 644 "$1" "$BUILD_DIR/.profile.d/WEB_CONCURRENCY.sh"
}
