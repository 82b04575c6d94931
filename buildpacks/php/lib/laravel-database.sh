# shellcheck shell=bash
# Part of a dyno's profile. Laravel reads DB_CONNECTION and DB_URL instead of DATABASE_URL, and defaults to SQLite.
kith_laravel_database() {
  local file=$HOME/database/database.sqlite said
  [[ ${DATABASE_URL:-} == postgres://* || ${DATABASE_URL:-} == postgresql://* ]] || return 0
  [[ ${DB_CONNECTION:-pgsql} == pgsql && -z ${DB_URL:-}${DB_HOST:-}${DB_DATABASE:-} ]] || return 0
  if grep -qsE '^\s*DB_(URL|HOST|DATABASE)=\S' "$HOME"/.env{,.production} ||
    { [ -z "${DB_CONNECTION:-}" ] && grep -hsE '^\s*DB_CONNECTION=' "$HOME"/.env{,.production} | grep -qv pgsql; }; then
    said="Laravel does not use the attached PostgreSQL, because the app's .env file names a database"
  elif [[ -z ${DB_CONNECTION:-} && (-s $file || -L $file) ]]; then
    said='Laravel keeps using database/database.sqlite. To switch to the attached PostgreSQL without those rows, set the config var DB_CONNECTION=pgsql'
  else
    export DB_CONNECTION=pgsql DB_URL=$DATABASE_URL
    said='Laravel uses the attached PostgreSQL: DB_CONNECTION and DB_URL follow DATABASE_URL'
    if [ -f "$HOME/bootstrap/cache/config.php" ] && ! grep -qE "'url' => 'postgres" "$HOME/bootstrap/cache/config.php"; then
      said='Laravel has cached its settings without the attached PostgreSQL. Push again to use it'
    fi
  fi
  # Scripts read the output of one-off dynos.
  [[ ${DYNO:-} != web.* && ${DYNO:-} != build ]] || echo "$said" >&2
}
kith_laravel_database
unset -f kith_laravel_database
