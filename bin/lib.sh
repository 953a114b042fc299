# Shared by the scripts beside it, which source it. Sets `root`, the repository's folder.
root=$(readlink -f "${BASH_SOURCE[0]}")
root=${root%/*/*}
# shellcheck source=bin/jvm.sh
. "$root/bin/jvm.sh"
need_jdk=25
# Programs that the scripts install without a system package.
cache_dir=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/cetera

die() {
  printf '%s\n' "$@" >&2
  exit 1
}

# Sets `major`, the major version of the JDK in directory $1; empty if there is none. It reads the release file and starts no
# process, because every command runs it several times.
read_jdk_major() {
  local line
  major=
  [ -x "$1/bin/javac" ] && [ -r "$1/release" ] || return 0
  while IFS= read -r line; do
    case $line in
      JAVA_VERSION=*)
        line=${line#JAVA_VERSION=\"}
        major=${line%%[!0-9]*}
        return
        ;;
    esac
  done <"$1/release"
}

# Exports JAVA_HOME: the one given if it is new enough, else any JDK of the machine that is. False if there is none.
locate_jdk() {
  local dir major
  for dir in "${JAVA_HOME:-}" /usr/lib/jvm/*"$need_jdk"* PATH /usr/lib/jvm/* /opt/*jdk* "${HOME:-}"/.sdkman/candidates/java/* \
    "${HOME:-}"/.jdks/* /Library/Java/JavaVirtualMachines/*/Contents/Home "$cache_dir/jdk-$need_jdk/lib/jvm"; do
    if [ "$dir" = PATH ]; then
      dir=$(command -v javac) && dir=$(readlink -f "$dir") || continue
      dir=${dir%/*/*}
    fi
    [ -n "$dir" ] || continue
    read_jdk_major "$dir"
    if [ "${major:-0}" -ge "$need_jdk" ]; then
      # Whichever link has led there: a cache is made for a JDK by its name, and made anew for another.
      JAVA_HOME=$(cd "$dir" && pwd -P)
      export JAVA_HOME
      return 0
    fi
  done
  return 1
}

# Exports JAVA_HOME, and installs a JDK first if the machine has none that is new enough.
find_jdk() {
  locate_jdk && return 0
  if [ "${CETERA_BUILD:-}" != never ] && [ -z "${NOTIFY_SOCKET:-}" ]; then
    # shellcheck source=bin/install.sh
    . "$root/bin/install.sh"
    install_jdk "$need_jdk" "$cache_dir/jdk-$need_jdk" && locate_jdk && return 0
  fi
  die "Cetera needs a JDK $need_jdk or newer, and none was found in JAVA_HOME, on the PATH, in /usr/lib/jvm, /opt or ~/.sdkman." \
    "Install one, for example Eclipse Temurin $need_jdk (Debian package temurin-$need_jdk-jdk) or openjdk-$need_jdk-jdk;" \
    "or set JAVA_HOME to where it is."
}

# Runs Maven under the JDK that was found.
# A build is too short for C2 to pay off, unless it runs the analyzers; `maven_compiler` then has other options.
maven() {
  # shellcheck source=bin/install.sh
  . "$root/bin/install.sh"
  find_maven "$cache_dir"
  MAVEN_OPTS="-XX:+UseParallelGC ${maven_compiler--XX:TieredStopAtLevel=1} ${MAVEN_OPTS:-}" \
    mvn -B -ntp -Dstyle.color=never -f "$root/pom.xml" "$@"
}

# Runs awk on each line as it arrives. mawk, which is Debian's default, would wait until its buffer is full.
awk_unbuffered() {
  case $(awk -W version 2>&1 </dev/null) in
    mawk*) awk -W interactive "$@" ;;
    *) awk "$@" ;;
  esac
}

# Of Maven's output: what is under way, and what is wrong.
maven_progress() {
  awk_unbuffered '/Building Cetera [a-z]/ { sub(/^\[INFO\] Building /, ""); print "  " $0; fflush() }
       /^\[ERROR\]|^\[FATAL\]|^\[WARNING\] .*\.java:|^Error|^The JAVA_HOME/ { print; fflush() }'
}

# True when module $1 was built after the last change. A deleted file shows as a change of its folder.
up_to_date() {
  local stamp=$root/$1/target/.built folders=("$root"/*/src/main)
  # It has fakes and benches of theirs.
  [ "$1" != lab ] || folders+=("$root"/{raft,storage,state}/src/test)
  [ -e "$stamp" ] &&
    [ -z "$(cd "$root" && find pom.xml ./*/pom.xml "${folders[@]}" -newer "$stamp" -print -quit 2>/dev/null)" ]
}

# Runs the rest of its arguments while no other script builds here: who comes second waits, and then finds the work done.
alone() {
  # NFS locks only what is open for writing. Nothing is written.
  if [ -w "$root/pom.xml" ]; then exec 9>>"$root/pom.xml"; else exec 9<"$root/pom.xml"; fi
  if command -v flock >/dev/null && ! flock -n 9; then
    echo "waiting for another build to end" >&2
    flock 9 || echo "$root can't be locked: don't start two builds at once" >&2
  fi
  "$@"
  exec 9<&-
}

# False for those who can't write there, and for a service that has to serve within a time: systemd would end it in the
# middle of a build, and again at each start.
may_build() {
  [ -w "$root/$1/target" ] && [ -z "${NOTIFY_SOCKET:-}" ]
}

# Builds module $1 (its jar and the jars it needs in target/lib) when sources have changed since it was built last.
# CETERA_BUILD=never takes what is there.
build() {
  if [ "${CETERA_BUILD:-}" = never ] || up_to_date "$1"; then
    [ -e "$root/$1/target/cetera-$1.jar" ] ||
      die "$root/$1/target/cetera-$1.jar is missing; unset CETERA_BUILD to have it built."
    return
  fi
  if [ -e "$root/$1/target/.built" ] && ! may_build "$1"; then
    echo "this is the last build, though sources have changed since; to build them: $root/bin/cetera --version" >&2
    return
  fi
  alone build_unless_done "$1"
}

# Records for bin/test that the classes compiled from now on have not been through the analyzers.
mark_unchecked() {
  mkdir -p "$root/target"
  [ -e "$root/target/.unchecked" ] || : >"$root/target/.unchecked"
}

# Server and command line are always built together, or one would take the other's jars away.
build_unless_done() {
  local modules=(launcher ctl) module tests=-Dmaven.test.skip
  ! up_to_date "$1" || return 0
  # The lab runs fakes and benchmarks from the test sources of other modules.
  [ "$1" != lab ] || modules+=(lab) tests=-DskipTests
  echo "building Cetera (only after a change; the first time Maven also downloads what it needs)" >&2
  # First of all: where one is, the jars are complete.
  rm -f "$root"/*/target/.built
  for module in "${modules[@]}"; do
    mkdir -p "$root/$module/target"
    : >"$root/$module/target/.building"
    # Removed, not overwritten: a server that runs on the old jars keeps them until it ends.
    rm -rf "$root/$module/target/lib"
  done
  rm -rf "$root"/*/target/cetera-*.jar
  mark_unchecked
  (set -o pipefail && maven -pl "$(IFS=, && echo "${modules[*]}")" -am package -Dquick "$tests" 2>&1 |
    maven_progress >&2) || die "the build failed; run it in full with: bin/test"
  for module in "${modules[@]}"; do
    mv "$root/$module/target/.building" "$root/$module/target/.built"
  done
}
