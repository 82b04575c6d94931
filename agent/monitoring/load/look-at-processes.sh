# shellcheck shell=sh
# Prints "FILE:LINE" for what each process has used, twice. Processes may end meanwhile, and some files need root.
cd /proc || exit
look() {
  grep -H '' uptime
  grep -aHs '' [0-9]*/stat
  grep -aHsE '^(RssAnon|VmSwap):' [0-9]*/status
  grep -HsE '^(read|write)_bytes:' [0-9]*/io
  grep -aHs '^0::' [0-9]*/cgroup
  grep -Hs '' /sys/fs/cgroup/*/*/io.stat
}
look
sleep 1
look
exit 0
