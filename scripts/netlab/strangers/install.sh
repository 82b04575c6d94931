# shellcheck shell=sh
# Runs the command after $0 in a new mount namespace, where the installer can change only the data directory $0.
# A stand-in for systemctl asks for the agent by creating the file $0.wanted.
mount -t tmpfs none /run
for dir in etc usr opt var; do
  layer=/run/layers/$dir
  mkdir -p "$layer/upper" "$layer/work"
  mount -t overlay overlay -o "lowerdir=/$dir,upperdir=$layer/upper,workdir=$layer/work" "/$dir"
done
mount --bind -o ro /proc/sys/fs /proc/sys/fs
mkdir -p /run/systemd/system /run/bin /opt/kith /var/lib/kith
mount --bind "$0" /var/lib/kith
# With the Debian package in place, the installer copies no program and installs no packages.
touch /opt/kith/.debian
echo '{"version":"0.0.0"}' >/opt/kith/package.json
cat >/run/bin/systemctl <<SCRIPT
#!/bin/sh
case "\$*" in
  'is-active kith') test -e '$0.wanted' ;;
  *'restart kith') touch '$0.wanted' ;;
esac
SCRIPT
chmod +x /run/bin/systemctl
PATH=/run/bin:$PATH exec "$@"
