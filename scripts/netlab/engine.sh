# shellcheck shell=sh
cd "$0" && exec >>log 2>&1
cgroup=$1
shift
mount --make-rshared /
printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n' >containerd.toml
containerd --config containerd.toml --root "$0/containerd" --state "$0/run/state" --address "$0/run/containerd.sock" &
dockerd --data-root "$0/data" --exec-root "$0/run/exec" --pidfile "$0/run/pid" --containerd "$0/run/containerd.sock" \
  -H "unix://$0/run/docker.sock" --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$cgroup" "$@" &
wait
