#!/bin/sh
# Usage: publish.sh FOLDER LEVEL [broken]
#
# Makes FOLDER an apt repository with that version of the package lab-patch. A broken one lacks the program `greet`.
set -eu
mkdir -p "$1/package/DEBIAN" "$1/package/usr/bin" "$1/package/usr/share/lab-patch"
cd "$1"
printf '%s\n' 'Package: lab-patch' "Version: 1.0-$2" 'Architecture: all' 'Maintainer: Kith' \
  'Description: stands for a library that gets security fixes' >package/DEBIAN/control
printf %s "$2" >package/usr/share/lab-patch/level
head -c 1000000 /dev/urandom >package/usr/share/lab-patch/code
[ "${3:-}" = broken ] || ln -s true package/usr/bin/greet
file=lab-patch-$2.deb
dpkg-deb --root-owner-group -Znone --build package "$file" >/dev/null
printf '%s\n' "Filename: ./$file" "Size: $(wc -c <"$file")" "SHA256: $(sha256sum "$file" | cut -c -64)" |
  cat package/DEBIAN/control - >Packages
printf '%s\n' "Date: $(date -Ru)" SHA256: " $(sha256sum Packages | cut -c -64) $(wc -c <Packages) Packages" >Release
rm -r package
