# shellcheck shell=sh
# Builds the host twice from one root: as the Docker image $0, and as a disk and a kernel in the current folder.
# It runs in a mount namespace of its own. $1 is the text of set-up.sh.
# shellcheck disable=SC2016 # apt expands this.
mirror=$(apt-get indextargets --format '$(SITE)' 'Origin: Debian' 'Label: Debian' | head -n 1)
# Debian's cloud images name a list of mirrors, which the new system would lack.
case $mirror in mirror+file:*) mirror=$(awk '$1 ~ /^https?:/ { print $1; exit }' "${mirror#mirror+file:}") ;; esac
: "${mirror:?apt knows no Debian mirror. Run this lab on Debian, after apt-get update}"
mmdebstrap --variant=apt --skip=cleanup/apt/lists --dpkgopt=force-unsafe-io \
  --include='apparmor busybox-static ca-certificates containerd curl dbus git iproute2 iptables libatomic1' \
  --include='linux-image-cloud-amd64 openssh-server procps python3 sudo systemd-sysv tiny-initramfs udev zstd' \
  trixie root "$mirror"
apt-config dump Acquire >root/etc/apt/apt.conf.d/00host
ssh-keygen -qt ed25519 -N '' -f key
mount -t proc -o ro proc root/proc
chroot root sh -ec "$1" "$mirror" "$(cat key.pub)"
umount root/proc
cp root/boot/vmlinuz-* kernel
mke2fs -qt ext4 -d root disk 16G
for unit in @MASKED@ apparmor systemd-udevd; do systemctl --root=root mask "$unit"; done
tar -C root -c --exclude=./boot --exclude=./usr/lib/modules . | docker import - "$0"
rm -r --one-file-system root
