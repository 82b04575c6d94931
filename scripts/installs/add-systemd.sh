# shellcheck shell=sh
echo "$0" >/etc/apt/apt.conf.d/00host
apt-get update -qq
apt-get install -qq --no-install-recommends -o Dpkg::Options::=--force-unsafe-io systemd sudo "$@"
systemctl mask @MASKED@ nginx postgresql redis-server php8.2-fpm
useradd --create-home --shell /bin/bash ada
echo 'ada ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ada
