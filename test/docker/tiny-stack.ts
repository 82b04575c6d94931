/**
 * Prints a tar of the parts of the stack that the dyno wrapper needs. Every directory has an entry, because some
 * storage drivers make implicit directories accessible only to root.
 */
export const TINY_STACK = `
cd /
programs=$(for name in bash dash perl sh sleep cat true seq stty base64 mkdir wc timeout env dirname grep sed; do echo usr/bin/$name; done; echo usr/sbin/chroot)
libraries=$(ldd $programs | grep -o '/lib[^ ]*' | sed 's:^:/usr:' | sort -u)
files=$(for file in $libraries; do echo $file; readlink -f $file; done | sed 's:^/::' | sort -u)
files="$programs $files etc/passwd etc/group"
folders=$(for file in $files; do while file=$(dirname $file); [ $file != . ]; do echo $file; done; done | sort -u)
tar -c --no-recursion $folders bin lib lib64 $files app run tmp
`;
