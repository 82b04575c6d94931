# shellcheck shell=bash disable=SC2046,SC2086 # The lists are split on purpose.
# Prints a tar of the parts of the stack that dynos, databases and the firewall use. The small programs of /usr/bin come
# too, but only with the libraries that the named programs need.
cd / || exit
# Debian's wrapper for these needs all of Perl.
ln -sf /usr/lib/postgresql/*/bin/{psql,pg_dump,pg_restore} usr/bin/
programs="$(printf 'usr/bin/%s ' bash cp curl find grep mawk perl redis-check-rdb redis-cli setpriv tar tini)"
programs+=" $(echo usr/lib/postgresql/*/bin/* usr/sbin/{chroot,ip*tables*,xtables*} usr/bin/ip)"
libraries=$(ldd $programs 2>/dev/null | grep -o '[[:space:]]/lib[^ ]*' | sed 's:^.:/usr:' | sort -u)
trees=$(find etc usr/share/{postgresql,zoneinfo/Etc,zoneinfo/UTC} usr/lib/{locale,*/xtables,postgresql/*/lib}; find usr/bin -size -200k)
printf '%s\n' $programs $trees $libraries $(readlink -f $libraries) |
  sed 's:^/::' | sed -n ':up; p; s:/[^/]*$::; t up' | sort -u | tar -c --no-recursion -T - bin sbin lib* app run tmp
