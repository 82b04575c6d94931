# shellcheck shell=bash
# For frameworks whose new apps use SQLite.

# advise_on_sqlite MIGRATE_COMMAND: says how to get tables that last. The usual ways seem to succeed, but change only
# the file of a one-off dyno. Kith cannot name that loss later, because the web dyno has then written no database.
advise_on_sqlite() {
  [[ -z ${KITH_HAS_VOLUME:-} && ! -s $ENV_DIR/DATABASE_URL ]] || return 0
  # shellcheck disable=SC2016 # The backticks mark a command in the text.
  warn 'This app uses SQLite without a volume, so `kith run` and the release command change only a temporary copy.' \
    'Once web is up, create the tables there, and keep them:' \
    "  kith ps:exec -a APP -- $1" \
    '  kith volumes:create data --from web.1 -a APP'
}
