# Prints the UUID of the container's file system and waits until btrfs has scanned the usage of every subvolume.
# Enables quotas if they are off, and then scans twice: the first scan is wrong if files change during it, and btrfs
# only notices when it removes an affected subvolume.
#
# Written in Perl, which every Debian system has, so neither the host nor the stack needs btrfs-progs.
# See https://github.com/torvalds/linux/blob/master/include/uapi/linux/btrfs.h
my ($FS_INFO, $QUOTA_CTL, $RESCAN, $RESCAN_WAIT, $EINPROGRESS) = (0x8400941f, 0xc0109428, 0x4040942c, 0x942e, 115);
$| = 1;
open my $disk, '<', '/' or die "Cannot open the disk: $!\n";
my $info = "\0" x 1024;
ioctl $disk, $FS_INFO, $info or die "Cannot identify the disk: $!\n";
my $uuid = join '-', unpack 'x16 H8 H4 H4 H4 H12', $info;
print "$uuid\n";
my $is_on = -e "/sys/fs/btrfs/$uuid/qgroups";
unless ($is_on) {
  my $enable = pack 'QQ', 1, 0;
  ioctl $disk, $QUOTA_CTL, $enable or die "Cannot switch quotas on: $!\n";
}
ioctl $disk, $RESCAN_WAIT, 0 or die "Cannot wait for quotas: $!\n";
if (!$is_on or $ARGV[0] eq 'recount') {
  my $all = "\0" x 64;
  ioctl $disk, $RESCAN, $all or $! == $EINPROGRESS or die "Cannot count quotas: $!\n";
  ioctl $disk, $RESCAN_WAIT, 0 or die "Cannot wait for quotas: $!\n";
}
