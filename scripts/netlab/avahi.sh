# shellcheck shell=sh
# The new /run hides the real host's D-Bus and Avahi. Ending the script ends both daemons.
mount -t tmpfs tmpfs /run && mkdir /run/dbus || exit 1
dbus-daemon --system --nofork --nopidfile --nosyslog & bus=$!
trap 'kill $avahi; wait $avahi; kill $bus' EXIT
trap exit TERM
until [ -S /run/dbus/system_bus_socket ]; do kill -0 $bus || exit 1; sleep 0.05; done
/usr/sbin/avahi-daemon --file="$1" --no-chroot --no-drop-root --no-rlimits & avahi=$!
wait $avahi
