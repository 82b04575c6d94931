# shellcheck shell=sh
# Few images have SQLite's shell, but the stack has its library for Python. $2 is the text of check-sqlite.py.
. ./common.sh

# An older SQLite than the app's calls newer syntax a malformed schema.
OBSTACLES='no such|unknown|syntax error|unrecognized token|wrong number of arguments'

program python3 >/dev/null || verdict absent 'python3 is not installed'
said=$(python3 -I -X utf8 -c "$2" "$1" 2>>"$log") || explain 'malformed|not a database|unsupported file format' "$OBSTACLES"
case $said in *'inverted index'*) verdict untried "this version of SQLite rejects a full-text index, which the app's may accept" ;; esac
[ "${said%% *}" != failed ] || verdict failed "${said#* }"
case $said in whole*) more='' ;; *) more=", but not the indexes, which need the app's own code" ;; esac
verdict passed "checked $(counted "${said#* }" table)$more"
