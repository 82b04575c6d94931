# shellcheck shell=sh
# Runs in a stack, and copies some of its programs and their libraries into /toolbox. Arguments: the programs.
# Exits with @LACKING@ if the stack lacks one of them, and has then copied the others.
set -eu
status=0
mkdir -p /toolbox/usr/bin /toolbox/etc /toolbox/tmp /toolbox/run
chmod 1777 /toolbox/tmp
cd /toolbox
ln -s usr/bin bin
ln -s usr/bin sbin
ln -s bin usr/sbin
for program; do
  # `command -v` would name the shell's own `true`.
  for folder in /usr/bin /bin /usr/sbin /sbin /usr/local/bin ''; do [ ! -x "$folder/$program" ] || break; done
  if [ -n "$folder" ]; then cp -L "$folder/$program" usr/bin/; else status=@LACKING@; fi
done
for folder in /usr/lib/*/perl-base; do [ ! -d "$folder" ] || cp -RL --parents "$folder" .; done
# ldd fails for a static program.
for library in $(find usr -type f \( -perm -100 -o -name '*.so' \) -exec ldd {} + 2>/dev/null | grep -o '[[:space:]]/[^ ]*') /etc/ld.so.cache; do
  [ -e ".$library" ] || [ ! -e "$library" ] || cp -L --parents "$library" .
done
# Docker would reuse the damaged files of an equal layer.
cp /proc/sys/kernel/random/uuid etc/toolbox-id
find usr lib* -type f -exec md5sum {} + >etc/toolbox.md5
chmod -R a+rX .
exit $status
