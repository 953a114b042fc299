# shellcheck shell=bash
# Installs missing tools with the machine's package managers. Sourced by the scripts that need it.
# Progress goes to standard error, because standard output belongs to the program that is about to start.

# Updates apt's package lists, for packages $@. False without apt, without root, or if the user forbids it.
apt_update() {
  command -v apt-get >/dev/null && [ "$(id -u)" = 0 ] || return 1
  if [ "${CETERA_APT:-}" = never ]; then
    echo "CETERA_APT=never forbids using apt for: $*" >&2
    return 1
  fi
  echo "updating apt's package lists to look for: $* (CETERA_APT=never forbids this)" >&2
  apt-get update -q </dev/null >/dev/null 2>&1
}

# Installs Debian packages. False if `apt_update` is, or if apt does not offer all of them.
apt_install() {
  local plan
  apt_update "$@" || return 1
  plan=$(apt-get install --simulate --no-install-recommends "$@" </dev/null 2>/dev/null) || return 1
  echo "about to install with apt:$(awk '$1 == "Inst" { printf " %s", $2 }' <<<"$plan")" >&2
  DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "$@" </dev/null >/dev/null
}

# Installs conda-forge packages $2... into directory $1. False without a conda client, or if the installation fails.
conda_install() {
  local prefix=$1 client
  shift
  client=$(command -v micromamba || command -v mamba || command -v conda) || return 1
  echo "installing from conda-forge into $prefix: $*" >&2
  mkdir -p "$(dirname "$prefix")" &&
    "$client" create -y -q -p "$prefix" --override-channels -c conda-forge "$@" </dev/null >&2 && return 0
  # A partial installation must not be mistaken for a complete one.
  rm -rf "$prefix"
  return 1
}

# Installs a JDK of major version $1: the system's package, or else conda-forge's into directory $2.
install_jdk() {
  apt_install "openjdk-$1-jdk-headless" || conda_install "$2" "openjdk=$1"
}

# Installs the Debian packages of the given programs that are missing, or says which they are.
install_missing() {
  local packages=() had_server=yes program
  for program in "$@"; do
    command -v "$program" >/dev/null && continue
    case $program in
      etcd) packages+=(etcd-server) had_server=no ;;
      etcdctl) packages+=(etcd-client) ;;
      bwrap) packages+=(bubblewrap) ;;
      chromedriver) packages+=(chromium-driver) ;;
      dpkg-shlibdeps) packages+=(dpkg-dev) ;;
      ip) packages+=(iproute2) ;;
      man) packages+=(man-db) ;;
      rpmbuild) packages+=(rpm) ;;
      systemd-analyze) packages+=(systemd) ;;
      *) packages+=("$program") ;;
    esac
  done
  [ ${#packages[@]} -gt 0 ] || return 0
  apt_install "${packages[@]}" ||
    die "These programs are needed on the PATH: $*. On Debian 12: sudo apt-get install ${packages[*]}"
  # Debian starts the service at once, on 2379. Nobody here asked for it.
  if [ $had_server = no ] && [ -d /run/systemd/system ]; then
    systemctl disable --now --quiet etcd || true
  elif [ $had_server = no ] && [ -x /etc/init.d/etcd ]; then
    /etc/init.d/etcd stop >/dev/null || true
  fi
}

# Runs the go command $1 at low priority. Every call has the same compiler flags, so that all share one build cache.
go_tool() {
  CGO_ENABLED=0 GOWORK=off nice go "$1" -trimpath -buildvcs=false -gcflags=all=-dwarf=false "${@:2}"
}
