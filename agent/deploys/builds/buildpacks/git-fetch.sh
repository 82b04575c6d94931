# shellcheck shell=bash
# Checks out a buildpack. Arguments: the folder, the URL, the ref, and git's settings.
# Not every server allows fetching by commit id, so fall back to the whole history.
set -e
settings=(); for each in "${@:4}"; do settings+=(-c "$each"); done
git() { command git "${settings[@]}" "$@"; }
git init -q "$1" && cd "$1"
git fetch -q --depth 1 -- "$2" "$3" || git fetch -q -- "$2" '+refs/*:refs/remotes/all/*'
git checkout -q FETCH_HEAD 2>/dev/null && [ "$3" = HEAD ] || git checkout -q "$3" 2>/dev/null || git checkout -q FETCH_HEAD
