# shellcheck shell=sh
# Lists the SQLite databases below the working directory that were written after the file $1, as `data BYTES PATH`.
# `code PATH` names some files from the build in their folders, and `more` ends a list that is too long. It follows no
# link, and opens only regular files. It misses a name with a line break, and a write while the clock was set back.
#
# With `coarse` as $2, a database from the same second as $1 counts too, because BusyBox compares whole seconds.
# Further arguments make `find` skip folders.
# shellcheck disable=SC3013
start=$1 grain=$2 reads=0 found=0 folder='' inFolder=0
shift 2
for program in find stat head; do command -v "$program" >/dev/null || exit 127; done
is_new() {
  if [ "$grain" = coarse ]; then ! [ "$start" -nt "$1" ]; else [ -n "$(find "$1" -newer "$start")" ]; fi
}
# The shell reads byte by byte, which takes too long for a folder with many uploads.
likely() {
  if command -v awk >/dev/null; then
    LC_ALL=C awk '$1 > 0 && ($1 % 512 == 0 || /(-wal|-journal|[.]db|[.]sqlite3?)$/)'
  else
    while IFS= read -r line; do printf '%s\n' "$line"; done
  fi
}
find . -xdev "$@" \
  -type f \( -newer "$start" -o -name '*.db' -o -name '*.sqlite' -o -name '*.sqlite3' \) \
  -exec stat -c '%s %n' {} + 2>/dev/null | likely |
  while IFS= read -r line; do
    size=${line%% *} path=${line#* }
    # This is more than a report can name in one folder, even if each database has two files.
    if [ "${path%/*}" = "$folder" ] && [ $inFolder -gt 70 ]; then continue; fi
    case $size in 0 | '' | *[!0-9]*) continue ;; esac
    case $path in
      ./*-wal | ./*-journal) if [ -f "${path%-*}" ]; then path=${path%-*}; fi ;;
      ./*.db | ./*.sqlite | ./*.sqlite3) is_new "$path" || continue ;;
      # A database consists of pages of at least 512 bytes.
      ./*) if [ $((size % 512)) != 0 ] || [ $((reads += 1)) -gt 200 ]; then continue; fi ;;
      *) continue ;;
    esac
    if [ ! -f "$path" ] || [ -L "$path" ]; then continue; fi
    [ "$(head -c 15 "$path")" = 'SQLite format 3' ] || continue
    [ $((found += 1)) -le 500 ] || { echo more; break; }
    printf 'data %s %s\n' "$size" "$path"
    inFolder=$((inFolder + 1))
    [ "${path%/*}" != "$folder" ] || continue
    folder=${path%/*} inFolder=1
    find "$folder" -xdev \( -type l -o -type f ! -newer "$start" \) \
      ! -name .keep ! -name .gitkeep ! -name .gitignore | head -n 20 |
      while IFS= read -r file; do printf 'code %s\n' "$file"; done
  done 2>/dev/null
exit 0
