#!/bin/sh
# Usage: current-engine.sh FOLDER
#
# Unpacks the programs of a current Docker Engine into the new FOLDER. They come from a later Debian release, through
# this host's mirror. apt checks the signatures, and the host's own packages stay as they are.
set -eu
SUITE=forky
folder=$1

die() {
  echo "$1" >&2
  exit 1
}
find_mirror() {
  # shellcheck disable=SC2016 # apt expands this.
  apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1
}
[ -n "$(find_mirror)" ] || apt-get update -qq
mirror=$(find_mirror)
[ -n "$mirror" ] || die 'apt has no source for Debian. Run this on Debian 12.'

mkdir -p "$(dirname "$folder")"
work=$(mktemp -d "$folder.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p lists/partial cache empty programs
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror $SUITE main" >sources.list
# The host's hooks would act on the host's own lists and cache.
printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success >apt.conf
apt() {
  apt-get -qq -c apt.conf -o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::Etc::SourceParts=$work/empty" \
    -o "Dir::State::Lists=$work/lists" -o Dir::State::status=/dev/null -o "Dir::Cache=$work/cache" \
    -o APT::Default-Release= -o APT::Sandbox::User=root -o Acquire::Retries=5 "$@"
}
apt update --error-on=any || die "Cannot read the package list of Debian $SUITE. If a key is missing, upgrade debian-archive-keyring."
apt download docker.io containerd || die "Cannot download docker.io and containerd of Debian $SUITE. Try again."
for package in *.deb; do dpkg-deb --extract "$package" root; done

for name in dockerd docker-proxy containerd containerd-shim-runc-v2; do
  find root/usr -type f -perm -u+x -name "$name" -exec mv {} programs/ \;
  case $name in *shim*) flag=-v ;; *) flag=--version ;; esac
  "programs/$name" "$flag" >/dev/null ||
    die "$name of Debian $SUITE no longer runs on this system. Move the tests to a later Debian, or change SUITE in $0."
done
# Another run may have finished first.
mv -T programs "$folder" 2>/dev/null || [ -d "$folder" ]
