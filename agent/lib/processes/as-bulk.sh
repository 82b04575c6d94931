# shellcheck shell=sh
# Arguments: `cgroup.procs` files, `--` and a command. The command also runs if the host refuses a setting.
while [ "$1" != -- ]; do
  echo 0 2>/dev/null >"$1"
  shift
done
shift
echo @SCORE@ 2>/dev/null >/proc/self/oom_score_adj
exec nice -n @NICE@ "$@"
