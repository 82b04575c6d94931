# shellcheck shell=bash
# Names what a project from `django-admin startproject` lacks. The checks read the code as text, so they only warn.

# in_code GREP_ARGUMENT...: searches the app's own Python files.
in_code() { grep -rhE --include='*.py' --exclude-dir={.kith,site-packages,node_modules} "$@" . 2>/dev/null; }

advise_on_django() {
  grep -qs django manage.py || return 0
  if [ ! -d "$SITE/django" ]; then
    in_app python -c 'import django' 2>/dev/null ||
      warn 'This is a Django project, but it does not install Django.' \
        'Add the lines "Django" and "gunicorn" to requirements.txt, or both packages to your project file and lockfile, and push again.'
    return 0
  fi
  [ -e "$TARGET/bin/gunicorn" ] || compgen -G '[Pp][Rr][Oo][Cc][Ff][Ii][Ll][Ee]*' >/dev/null ||
    warn 'This Django project has no web server.' \
      'Add "gunicorn" to requirements.txt, or to your project file and lockfile, and push again. Kith then starts it without a Procfile.'
  # django-heroku changes the settings through locals().
  if [[ $(in_code '^[^#]*(ALLOWED_HOSTS|settings\(locals\(\))' | tr -d ' \r') == 'ALLOWED_HOSTS=[]' ]]; then
    # shellcheck disable=SC2016 # The backticks mark a command in the text.
    warn 'ALLOWED_HOSTS is empty, so Django answers 400 to every hostname, except for localhost while DEBUG is on.' \
      'In the settings, list the hostnames that `kith domains -a APP` shows. Set DEBUG = False before others can visit.'
  fi
  if in_code -q '^[^#]*BASE_DIR.*db\.sqlite3' && ! in_code -q '^[^#]*django\..*backends\.(postg|mysql|oracle)'; then
    advise_on_sqlite 'python manage.py migrate'
  fi
}
