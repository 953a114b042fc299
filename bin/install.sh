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

# The Maven that is fetched for a machine with an older one, and the SHA-512 of its archive.
maven_version=3.10.3
maven_sha512=7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff

# Makes `mvn` Maven 3.10 or newer, also for the programs that tests start: the machine's, or else one below directory $1.
find_maven() {
  local home=$1/apache-maven-$maven_version current='Apache Maven (3\.[1-9][0-9]|[4-9])\.'
  if command -v mvn >/dev/null && [[ $(mvn --batch-mode --version 2>/dev/null) =~ $current ]]; then return 0; fi
  [ -x "$home/bin/mvn" ] || install_maven "$home" ||
    die "Cetera needs Maven 3.10 or newer. Put it on the PATH, or any older Maven, which then fetches it."
  export PATH=$home/bin:$PATH
}

# Installs Maven into directory $1. An older Maven downloads it and shares its settings, so mirrors and proxies apply.
install_maven() (
  local staging settings archive=apache-maven-$maven_version-bin.tar.gz
  command -v mvn >/dev/null || apt_install maven || return 1
  echo "fetching Maven $maven_version into $1" >&2
  mkdir -p "${1%/*}" && staging=$(mktemp -d "$1.XXXXXX") || return 1
  trap 'rm -rf "$staging"' EXIT
  cd "$staging" || return 1
  mvn --batch-mode --quiet org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
    "-Dartifact=org.apache.maven:apache-maven:$maven_version:tar.gz:bin" -DoutputDirectory=. </dev/null >&2 || return 1
  sha512sum --check --status <<<"$maven_sha512  $archive" ||
    die "$archive has a wrong SHA-512. Delete it from Maven's local repository, and check the mirror."
  tar -xzf "$archive" || return 1
  settings=$(mvn --batch-mode --version | sed -n 's/^Maven home: //p')/conf/settings.xml
  [ ! -f "$settings" ] || ln -sf "$(readlink -f "$settings")" "apache-maven-$maven_version/conf/settings.xml"
  # Another checkout may have installed it meanwhile.
  mv -T "apache-maven-$maven_version" "$1" 2>/dev/null || [ -x "$1/bin/mvn" ]
)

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
