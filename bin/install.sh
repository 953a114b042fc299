# shellcheck shell=bash
# Installs missing tools with the machine's package managers. Sourced by the scripts that need it.
# Progress goes to standard error, because standard output belongs to the program that is about to start.

# Installs Debian packages. False without apt, without root, or if apt does not offer all of them.
apt_install() {
  command -v apt-get >/dev/null && [ "$(id -u)" = 0 ] || return 1
  apt-get update -q </dev/null >/dev/null 2>&1 || return 1
  apt-get install --simulate "$@" </dev/null >/dev/null 2>&1 || return 1
  echo "installing with apt: $*" >&2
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
