# shellcheck shell=sh
# A shell script, because the Debian package's purge runs after Kith's files are gone. It keeps a person's account.
if [ -d @DATA_DIR@ ]; then
  find @DATA_DIR@/ -xdev -mindepth 1 -delete
  rm -df @DATA_DIR@ 2>/dev/null || true
fi
if [ "$(getent passwd @SERVICE_USER@ | cut -d: -f6)" = @DATA_DIR@ ]; then userdel @SERVICE_USER@; fi
rm -rf /etc/systemd/system/kith.service.d
