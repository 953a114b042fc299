# shellcheck shell=bash
# Runs program $1 of the installed package as etcd release $2, with the remaining arguments.
# The forwarder of use-cetera.conf has the release "none": its member bootstraps only if the unit sets a release.
# Sourced by the copies of packaging/forwarder. They outlast an upgrade, so this file's path and arguments must not change.
if [ "$0" -ef "/usr/lib/cetera/bin/$1" ]; then
  echo "$1: the forwarder covers Cetera's own program, and would run itself; delete the drop-in use-cetera.conf" >&2
  exit 1
fi
if [ "$1 $2" = 'etcd none' ]; then
  export CETERA_ARGV0=$0 CETERA_DROP_IN=true
elif [ "$1" = etcd ]; then
  export CETERA_ARGV0=$0 ETCD_INITIAL_CLUSTER_RELEASE=${ETCD_INITIAL_CLUSTER_RELEASE:-$2}
elif [[ $* != *--output-release* ]]; then
  export CETERACTL_OUTPUT_RELEASE=${CETERACTL_OUTPUT_RELEASE:-$2}
fi
[ "$1 $2" != 'etcdctl 3.3' ] || export ETCDCTL_API=${ETCDCTL_API:-2}
exec "/usr/lib/cetera/bin/$1" "${@:3}"
