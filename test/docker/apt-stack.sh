# shellcheck shell=bash disable=SC2046,SC2086 # The lists are split on purpose.
# Prints a tar of a small stack with apt, without find. It has version 1 of two packages, of which "pinned" is on hold.
# Its only source is a folder with version 2 of both. $1 runs before the files are packed.
set -e
cd /
package() {
  mkdir -p /tmp/p/DEBIAN /tmp/p/etc
  printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: a\nDescription: a\n' $1 $2 >/tmp/p/DEBIAN/control
  echo $2 >/tmp/p/etc/$1
  dpkg-deb -b /tmp/p /repo/$1-$2.deb
  { cat /tmp/p/DEBIAN/control; printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' $1-$2.deb $(stat -c%s /repo/$1-$2.deb) "$(sha256sum /repo/$1-$2.deb)"; } >>/repo/Packages
  rm -r /tmp/p
}
{
  rm -rf /var/lib/dpkg/* /etc/apt/apt.conf.d/*
  mkdir /repo
  for name in greeting pinned; do package $name 1 && package $name 2; done
  dpkg -i /repo/*-1.deb
  echo pinned hold | dpkg --set-selections
  echo 'deb [trusted=yes] file:/repo ./' >/etc/apt/sources.list
  eval "$1"
} >&2
programs=$(echo usr/bin/{apt-get,bash,cp,dpkg,dpkg-deb,grep,perl,tar} usr/lib/apt/methods/* usr/sbin/chroot)
libraries=$(ldd $programs 2>/dev/null | grep -o '[[:space:]]/lib[^ ]*' | sed 's:^.:/usr:' | sort -u)
trees=$(find etc repo usr/share/dpkg var/lib/dpkg; find usr/bin -size -200k ! -name '*eatmydata' ! -name 'tini*' ! -name setpriv)
printf '%s\n' $programs $trees $libraries $(readlink -f $libraries) |
  sed 's:^/::' | sed -n ':up; p; s:/[^/]*$::; t up' | sort -u | tar -c --no-recursion -T - bin sbin lib* app run tmp
