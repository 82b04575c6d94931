# shellcheck shell=sh
mkdir -p root && cd root && mkdir -p bin etc run tmp && chmod 1777 tmp
for name in busybox "$@"; do
  path=$(PATH=$PATH:/usr/sbin command -v "$name") || { echo "$name is not installed" >&2; exit 1; }
  cp -L "$path" bin/
  ldd "$path" 2>/dev/null | grep -o '/[^ ]*' | xargs -r cp -L --parents -t .
done
for name in $(busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done
mkdir -p usr && ln -s ../bin usr/bin
printf '%s\n' root:x:0:0::/:/bin/sh app:x:1000:1000::/data:/bin/sh >etc/passwd
printf '%s\n' root:x:0: app:x:1000: >etc/group
tar -cf ../root.tar --owner 0 --group 0 . && rm -rf ../root
