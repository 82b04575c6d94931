# shellcheck shell=sh
# `remove_chains WORD PATTERN` removes the matching chains that rules with this word name, and the jumps to them.
set -eu
remove_chains() {
  for ipt in 'iptables -w 10' 'iptables -w 10 -t nat' 'iptables -w 10 -t mangle' 'ip6tables -w 10' 'ip6tables -w 10 -t mangle'; do
    rules=$($ipt -S 2>/dev/null) || continue
    chains=$(echo "$rules" | grep -w "$1" | grep -oE "$2" | sort -u)
    for chain in $chains; do
      # shellcheck disable=SC2086 # $ipt has several words.
      echo "$rules" | sed -n "/ -[jg] $chain\$/s/^-A/-D/p" | xargs -r -L 1 $ipt
    done
    for chain in $chains; do $ipt -F "$chain"; $ipt -X "$chain"; done
  done
}
