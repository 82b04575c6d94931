# shellcheck shell=sh
# shellcheck disable=SC2016 # apt expands this.
mirror=$(apt-get indextargets --format '$(SITE)' 'Origin: Debian' 'Label: Debian' | head -n 1)
# Debian's cloud images name a list of mirrors, which the new system would lack.
case $mirror in mirror+file:*) mirror=$(awk '$1 ~ /^https?:/ { print $1; exit }' "${mirror#mirror+file:}") ;; esac
debootstrap --variant=minbase bookworm "$0" ${mirror:+"$mirror"}
tar -C "$0" -c . | docker import - @DEBIAN@
