# shellcheck shell=sh
# shellcheck disable=SC2016 # apt expands this.
mirror=$(apt-get indextargets --format '$(SITE)' 'Origin: Debian' 'Label: Debian' | head -n 1)
debootstrap --variant=minbase bookworm "$0" ${mirror:+"$mirror"}
tar -C "$0" -c . | docker import - @DEBIAN@
