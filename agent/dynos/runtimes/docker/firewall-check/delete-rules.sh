# shellcheck shell=sh
# Each argument is a command that deletes one rule. Status 1 means that another agent was faster.
set -euf
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
for deletion in "$@"; do
  $deletion || [ $? = 1 ]
done
