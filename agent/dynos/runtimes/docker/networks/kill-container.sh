# shellcheck shell=bash
# Follows outlast-lease.sh, whose descriptor 9 never has input.
# Kills what runs in the container's cgroup. Threads come second: they are many, but in cgroup v1 a process whose first
# thread has exited shows no cgroup. It repeats for a minute, because the Engine may still be starting the container.
read -r id <@ID@
[[ $id =~ ^[0-9a-f]{64}$ ]] || exit
sweep() {
  for task; do
    groups=
    read -r -d '' groups <"$task/cgroup"
    [[ $groups == *"$id"* ]] && kill -KILL "${task##*/}"
  done
}
for _ in {1..60}; do
  sweep /proc/[0-9]*
  for process in /proc/[0-9]*; do sweep "$process"/task/*; done
  read -r -t 1 -u 9
done
