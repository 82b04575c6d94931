# shellcheck shell=bash
# Prints what must be equal on a renewed host and a new one.
kith version --json
sha256sum /etc/systemd/system/kith*.{service,socket} /usr/local/libexec/kith-* /usr/local/share/kith-units
sudo systemctl is-enabled kith kith-network.socket kith-bridges
find /opt/kith/{cli,dist} -type f | sort | xargs sha256sum | sha256sum
find /opt/kith ! -type l \( ! -user root -o -perm /022 \)
# The agent runs from the installation again.
pgrep -aP "$(sudo systemctl show -P MainPID kith)" | cut -d' ' -f2-
