# shellcheck shell=sh
# Each line of input lists the processes that are paused now. The input ends with the agent, even if that is killed.
paused=''
while read -r line; do paused=$line; done
for pid in $paused; do kill -CONT "$pid" 2>/dev/null; done
exit 0
