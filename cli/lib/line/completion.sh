# shellcheck shell=bash
_kith() {
  local line="${COMP_LINE:0:COMP_POINT}" words
  local word="${line##* }"
  if [[ "$line" == *" "*" "* ]]; then words="@FLAGS@"; else words="@commands@"; fi
  # shellcheck disable=SC2207 # The Bash of macOS has no mapfile.
  COMPREPLY=($(compgen -W "$words" -- "$word"))
  # Bash splits words at colons, so completions must omit everything up to the last colon typed.
  local typed="${word%"${word##*:}"}"
  COMPREPLY=("${COMPREPLY[@]#"$typed"}")
}
complete -F _kith kith
