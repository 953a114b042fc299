# How the JVM is started: for each program its options with their reasons, its class path, and its AOT cache.
# Sourced by lib.sh and by packaging/launcher, with which the packages ship it.

# For a program that compiles while it serves, or measures.
sparing_compiler=(
  # Less inlining of long methods: about 40% less C2 time, for a few percent of each request from then on.
  -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000
)

# For a member whose AOT cache has profiles. The JVM compiles a method of the training at the first notification of its
# counters, whatever the usual thresholds are. The first options are the intervals, as powers of two. A compilation takes
# milliseconds, so with the defaults the compilers take most of the CPU time of a start and of the first requests.
# Add no -XX:CompileCommand for single classes: one such option made C1 a third slower.
deferred_compilation=(
  # Calls and loop iterations before C1; the defaults are 7 and 10.
  -XX:Tier0InvokeNotifyFreqLog=8 -XX:Tier0BackedgeNotifyFreqLog=12
  # The same before C2; the defaults are 11 and 14. With more, a light load stays in C1's slower code for too long.
  -XX:Tier2InvokeNotifyFreqLog=15 -XX:Tier2BackedgeNotifyFreqLog=19
  # A fifth less C1 time: the methods that it would inline reach their own first notification anyway.
  -XX:C1MaxInlineSize=15 -XX:C1MaxInlineLevel=4
)

# For a member that uses G1.
g1_tuning=(
  # The heap follows what lives in it, about twice as large, as Go's does. Left to itself the collector takes more
  # whenever its pauses are some percent of the time, which on a busy machine they always are: twice the memory for the
  # same processor time. Old objects are looked through when they fill the heap to where young ones would get too little.
  -XX:+UnlockExperimentalVMOptions -XX:G1ExpandByPercentOfAvailable=0 -XX:MinHeapFreeRatio=50 -XX:MaxHeapFreeRatio=55
  -XX:InitiatingHeapOccupancyPercent=60
  # Recent entries and events survive one collection. In the default survivor space of a small heap they would not fit, and
  # be promoted.
  -XX:SurvivorRatio=3 -XX:TargetSurvivorRatio=90
  # Shorter pauses than it would make.
  -XX:MaxGCPauseMillis=50
  # A member has no classes to unload, and searching for them makes each remark pause ten times as long.
  # Only a full collection then frees superseded compiled code.
  -XX:-ClassUnloadingWithConcurrentMark
  # It begins with little, not with a share of the machine, and takes and gives back in small steps: by the default, 4 MiB
  # on a machine of 24 GiB, a member took half as much memory again for the same puts. A value of 1 MB is also
  # never copied then. The least size stands there because an -Xms of JAVA_TOOL_OPTIONS would set it above the first one,
  # and the JVM would not start.
  -XX:MinHeapSize=8m -XX:InitialHeapSize=32m -XX:G1HeapRegionSize=1m
  # What a load has left behind is given back a minute after it, too. A member that has nothing to do spends a
  # thousandth of a processor on looking.
  -XX:G1PeriodicGCInterval=60000
  # That needs a minute without any collection. launcher.PeriodicCollection does the same under load.
  -XX:+ExplicitGCInvokesConcurrent -Dcetera.gc.interval=120
)

# For a member, whatever its collector.
server_tuning=(
  # So is what the compilers have needed, which the C library would keep.
  -XX:TrimNativeHeapInterval=10000
  # Smaller objects, and so less heap for watchers, leases and the log's entries.
  -XX:+UseCompactObjectHeaders
  "${sparing_compiler[@]}"
)

# True on a JDK that the tuning and the AOT cache were tried on. Another may have dropped an option and refuse to start.
is_tried_jdk() {
  is_jdk 25 26 27
}

# True if the JDK has one of the major versions $@.
is_jdk() {
  local major
  read_jdk_major "${JAVA_HOME:-}"
  [[ " $* " == *" $major "* ]]
}

# Adds its arguments to `jvm` on such a JDK.
tune() {
  if is_tried_jdk; then jvm+=("$@"); fi
}

# Adds to `jvm` the directory into which the build has unpacked the native libraries of module $1.
add_library_path() {
  jvm+=("-Djava.library.path=$root/$1/target/lib/native")
}

# Sets `jvm`, the default options of program $1.
jvm_options() {
  jvm=(
    # The JVM's counters are a mapped file in /tmp; writing it back can stall every thread when that disk is busy.
    -XX:-UsePerfData
    # The bolt file is mapped through the foreign memory API, and Netty loads its own transport.
    --enable-native-access=ALL-UNNAMED
    # Netty and protobuf use Unsafe where it is the faster way; the JVM would warn about it at every start.
    --sun-misc-unsafe-memory-access=allow
    # ACCP would unpack its library into the temporary directory.
    -Dcom.amazon.corretto.crypto.provider.useExternalLib=true
  )
  add_library_path "$1"
  # Keeps machine code out of the AOT cache. It is generated for the CPU of the training run, and can crash on another model.
  tune -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:-AOTStubCaching
  # Reflection would generate classes for calls that are made once.
  [ "$1" = lab ] || tune -Djdk.reflect.useNativeAccessorOnly=true
  case $1 in
    launcher)
      jvm+=(
        # A small server machine would silently get the serial collector, whose full collections stop a member for seconds.
        -XX:+UseG1GC
        # Half a member is worse than none: the other members take over from one that has ended.
        -XX:+ExitOnOutOfMemoryError
        # Netty writes down where each 128th buffer came from, to tell of leaks: an exception's cost each, seven times.
        -Dio.netty.leakDetection.level=disabled
        # Netty's events for Flight Recorder load all of the recorder at the start, whether something is recorded or not.
        -Dio.netty.jfr.enabled=false
        # By TLS 1.2 a client could have the server compute one handshake after the other on the same connection.
        -Djdk.tls.rejectClientInitiatedRenegotiation=true
      )
      tune "${g1_tuning[@]}" "${server_tuning[@]}"
      # The option was renamed, and the old name prints a warning.
      if is_jdk 27; then jvm=("${jvm[@]/InitiatingHeapOccupancyPercent/G1IHOP}"); fi
      ;;
    ctl)
      jvm+=(
        # It runs for a moment: threads that collect garbage, and the slower of the two compilers, cost more than they bring.
        -XX:+UseSerialGC -XX:TieredStopAtLevel=1
        # As above; here Netty is the one within grpc-netty-shaded.
        -Dio.grpc.netty.shaded.io.netty.jfr.enabled=false -Dio.grpc.netty.shaded.io.netty.leakDetection.level=disabled
        # Standard output is for data. JAVA_TOOL_OPTIONS may be meant for another release of Java.
        -XX:+DisplayVMOutputToStderr -XX:+IgnoreUnrecognizedVMOptions
        # The default reserves 1 GiB of address space, which `ulimit -v` may not allow.
        -XX:CompressedClassSpaceSize=64m
      )
      # Its caches have no profiles, and a thread would look for those of each class.
      tune -XX:-AOTReplayTraining
      # Most methods that reach the default thresholds are not called again before the command ends.
      tune -XX:Tier3InvocationThreshold=2000 -XX:Tier3MinInvocationThreshold=1000 -XX:Tier3CompileThreshold=6000 \
        -XX:Tier3BackEdgeThreshold=5000
      ;;
    lab)
      # A load generator shares the machine with the servers: little heap, no collector threads of its own. What simulates
      # has the machine to itself, and what checks histories searches.
      case ${2:-} in
        sim) jvm+=(-XX:+UseParallelGC -XX:MaxRAMPercentage=50) ;;
        campaign) jvm+=(-XX:+UseSerialGC -Xmx2g) ;;
        # Hundreds of clients that make few calls each: C2 would cost more than it saves. They start platform threads,
        # which blocks the carrier of a virtual thread on a busy machine.
        failover)
          jvm+=(-XX:+UseSerialGC -Xms256m -Xmx2g -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=128m
            -Djdk.virtualThreadScheduler.parallelism=16)
          ;;
        # The hot classes of a server, with its collector: barriers cost, too.
        micro) jvm+=(-XX:+UseG1GC -Xmx1500m) ;;
        # What a hundred long lists bring waits in Netty's buffers.
        pauses) jvm+=(-XX:+UseSerialGC -Xmx512m -XX:MaxDirectMemorySize=4g) && tune "${sparing_compiler[@]}" ;;
        *) jvm+=(-XX:+UseSerialGC -Xmx512m) && tune "${sparing_compiler[@]}" ;;
      esac
      jvm+=(-Dio.netty.eventLoopThreads=2 -Dcetera.root="$root")
      tune -XX:+UseCompactObjectHeaders
      ;;
  esac
}

# All options of the JVM that the user has given, wherever.
users_options="${CETERA_JAVA_OPTS:-} ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}"

# Adds the options in the files that `users_options` names, without their comments.
read_option_files() {
  local words word file
  read -rd '' -a words <<<"${users_options//[\"\']/}" || true
  for word in ${words[@]+"${words[@]}"}; do
    case $word in
      @*) file=${word#@} ;;
      -XX:VMOptionsFile=*) file=${word#*=} ;;
      *) continue ;;
    esac
    if [ -f "$file" ] && [ -r "$file" ]; then users_options+=" $(sed 's/#.*//' "$file")"; fi
  done
}
read_option_files

collector_option='-XX:\+Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC'
# The option by which the user has selected a garbage collector, or nothing.
users_collector=
if [[ $users_options =~ $collector_option ]]; then users_collector=${BASH_REMATCH[0]}; fi

# Replaces the collector in `jvm`, and its tuning, with the user's: the JVM does not start with two. Call it after `use_cache`,
# so that one cache, made for the default options, serves all users of a build.
use_users_collector() {
  local option kept=()
  [ -n "$users_collector" ] || return 0
  for option in "${jvm[@]}"; do
    [[ ! $option =~ $collector_option ]] || continue
    [ "$users_collector" = -XX:+UseG1GC ] || [[ " ${g1_tuning[*]} " != *" $option "* ]] || continue
    kept+=("$option")
  done
  jvm=("${kept[@]}" "$users_collector")
}

# Adds to `jvm` the default sizes of a member's heap, except where the user has set them.
default_heap() {
  # In a smaller heap, a nearly empty member would collect all the time under load. An idle one shrinks it again.
  case $users_options in
    *-Xm[sx]* | *HeapSize=* | *RAMPercentage=*) ;;
    *) jvm+=(-XX:MinHeapSize=32m -XX:InitialHeapSize=48m) ;;
  esac
  # The JVM does not start with a minimum above the maximum. This one is its own default.
  case $users_options in
    *MaxHeapFreeRatio=*) ;;
    *MinHeapFreeRatio=*) jvm+=(-XX:MaxHeapFreeRatio=70) ;;
  esac
  # The periodic collection would stop the member.
  case $users_options in *-XX:-ExplicitGCInvokesConcurrent*) jvm+=(-Dcetera.gc.interval=0) ;; esac
  # The rest of the memory is for the JVM itself, network buffers and the page cache. Below about 330 MiB they need more of it.
  # Any explicit percentage lets the heap of a large machine outgrow compressed pointers, unless these are requested too.
  case $users_options in
    *-Xmx* | *MaxHeapSize=* | *MaxRAMPercentage=* | *MinRAMPercentage=*) ;;
    *) jvm+=(-XX:MaxRAMPercentage=60 -XX:MinRAMPercentage=37.5 -XX:+UseCompressedOops) ;;
  esac
}

# Sets `class_path` of module $1: its jar, then the others in one order, whatever the locale; the cache depends on it.
class_path() {
  local LC_ALL=C jars
  jars=("$root/$1/target/cetera-$1.jar" "$root/$1/target/lib/"*.jar)
  local IFS=:
  class_path=${jars[*]}
}

# Prints the libraries for S3, age and issuing certificates, each after a colon.
backup_jars() {
  local jar
  for jar in "$root/ctl/target/lib/backup/"*.jar; do printf ':%s' "$jar"; done
}

# Appends them to `class_path` if the arguments $@ may be a command that uses them. Every jar slows the start, because
# the search for service providers opens it. The AOT cache stays valid when its class path is extended.
add_backup_jars() {
  case " $* ${CETERACTL_CLUSTER_CA:+ca} ${ETCDCTL_CLUSTER_CA:+ca} " in
    *' backup '* | *' snapshot '* | *' ca '* | *' recover '* | *' --cluster-ca'* | *' --from '* | *' --from='*) class_path+=$(backup_jars) ;;
  esac
}

# Adds options to `jvm` if the arguments $@ may be those of a command that works for seconds. Call it after `use_cache`, so
# that one cache serves all commands. C2 gains such a command nothing: it would compile for as long as the command runs.
tune_for_bulk() {
  local young=
  case " $* " in
    *' backup '*) ;;
    # Their garbage would fill a young generation that is sized by the machine's memory, and each new page costs a fault.
    *' --from '* | *' --from='* | *' snapshot '* | *' hashkv '*) young=4m ;;
    # The same, with room for a transaction of the copy.
    *' defrag '*--data-dir*) young=16m ;;
    *' make-mirror '*) ;;
    *) return 0 ;;
  esac
  # The JVM does not start with a young generation that fills the user's heap.
  case $users_options in *-Xm[nx]* | *MaxHeapSize=* | *NewSize=*) young= ;; esac
  [ -z "$young" ] || jvm+=("-Xmn$young")
  # The JVM's default thresholds for C1.
  tune -XX:Tier3InvocationThreshold=200 -XX:Tier3MinInvocationThreshold=100 -XX:Tier3CompileThreshold=2000
}

# Does for the JVM what Go's runtime does or tolerates.
prepare_process() {
  # The JVM's own files would take the numbers of closed standard descriptors.
  true 3>&2 || exec 2>/dev/null
  true 2>/dev/null 3>&1 || exec >/dev/null
  true 2>/dev/null 3<&0 || exec </dev/null
  # The JVM does not start in a removed directory. As there, no file can be created in this one.
  pwd -P >/dev/null 2>&1 || cd /proc/self/fdinfo 2>/dev/null || true
  trap '' USR1 ALRM VTALRM PROF XCPU IO PWR 2>/dev/null || true
}

# Exports an installed UTF-8 locale with untranslated system errors, if there is one.
use_utf8_locale() {
  local one_character=$'\303\251'
  unset LANGUAGE
  export LC_ALL=C.UTF-8
  [ ${#one_character} = 1 ] || LC_ALL=en_US.UTF-8
} 2>/dev/null

# Records the caller's variables and descriptors if the arguments $@ may be a command that starts programs, which get them
# back. procfs has the variables as they were before bash and the launcher changed any.
save_inheritance() {
  local entry count=0
  case " $* " in *' lock '* | *' watch '* | *' exec-watch '* | *' migrate '*) ;; *) return 0 ;; esac
  [ -r /proc/self/environ ] || return 0
  while IFS= read -rd '' entry; do export "CETERA_INHERITED_ENV_$((count++))=$entry"; done </proc/self/environ
  export CETERA_INHERITED_FDS=
  for entry in /proc/self/fd/*; do
    if [ -e "$entry" ] && [ ! "$entry" -ef "$0" ]; then CETERA_INHERITED_FDS+=" ${entry##*/}"; fi
  done
  # The JVM would raise the limit of open files for those programs too.
  [[ ! $(ulimit -n) =~ [0-9]{4} ]] || tune -XX:-MaxFDLimit
}

# ---- The AOT cache: classes as they are after loading and linking, and what the JVM noted of the code that ran most, made by
# a rehearsal of the program. It halves the processor time of a start and more. It belongs to one JDK, these options and these jars. The JVM checks that too, and goes
# on without a cache that does not fit; here it is found out beforehand, so that a new one is made.

# Sets `cache_for`, what a cache has to be made for, besides the jars: the JDK, where all this is, and `jvm`.
cache_for() {
  local line release=
  while IFS= read -r line; do
    case $line in JAVA_RUNTIME_VERSION=* | IMPLEMENTOR=* | OS_ARCH=*) release+="$line " ;; esac
  done <"$JAVA_HOME/release"
  cache_for="$release$JAVA_HOME $root ${jvm[*]}"
}

# True when the rehearsal of module $1 has been tried for what is there now. That it failed is a result too.
rehearsed() {
  local made_for='' note=$root/$1/target/cetera-$1.rehearsed jar
  [ -r "$note" ] && IFS= read -r made_for <"$note" && [ "$made_for" = "$cache_for" ] || return 1
  for jar in "$root/$1/target/cetera-$1.jar" "$root/$1/target/lib/"*.jar; do
    [ ! "$jar" -nt "$note" ] || return 1
  done
}

# False if the user has selected a class archive: the JVM doesn't take a cache beside an archive of another kind.
may_use_cache() {
  case $users_options in
    *-Xshare* | *-XX:SharedArchiveFile* | *-XX:AOT*) return 1 ;;
  esac
}

# Adds the cache of module $1 to `jvm` if there is one that fits, and makes it first if that has not been tried.
# A program starts without one just as well, only later. $2...: the program's arguments.
use_cache() {
  local cache
  select_cache "$@"
  is_tried_jdk && may_use_cache || return 0
  cache_for
  if ! rehearsed "$1"; then
    [ "${CETERA_BUILD:-}" != never ] && may_build "$1" || return 0
    alone rehearse_unless_done "$1"
  fi
  add_cache "$1" "$root/$1/target/cetera-$cache.aot"
}

# Sets `cache`, the name of the cache for module $1 with the arguments $2... A start loads every class of its cache, so the
# frequent commands of ctl.TrainingRun have a small one, as has the server's --version. A wrong choice only costs time.
select_cache() {
  cache=$1
  [ "$*" != 'launcher --version' ] || cache=launcher-small
  [ "$1" = ctl ] && [ "${ETCDCTL_API:-3}" = 3 ] && [ -z "${ETCDCTL_WRITE_OUT:-}" ] || return 0
  case " $* " in
    *' -w'* | *' --write-out'* | *' --help '* | *' lock '* | *' watch '*) ;;
    *' endpoint '* | *' get '* | *' put '* | *' del '* | *' member list '* | *' version '*) cache=ctl-small ;;
  esac
}

# Adds the cache $2 of module $1 to `jvm`, if it exists.
add_cache() {
  [ -e "$2" ] || return 0
  # No word of a cache that the JVM itself turns down, because of CETERA_JAVA_OPTS for instance.
  jvm+=("-XX:AOTCache=$2" -Xlog:aot*=off,cds*=off)
  # Maps the cache at its own address. Relocation takes time, and turns tens of MiB into private, unreclaimable memory.
  jvm+=(-XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0)
  # Bytes that have turned on the disk would be code that runs, or a member that crashes at each start: it looks at their
  # checksums first, which takes it a tenth of a second, and goes on without a cache. A command would need half as long again.
  [ "$1" != launcher ] || jvm+=(-XX:+VerifySharedSpaces)
  [ "$1" != launcher ] || jvm+=("${deferred_compilation[@]}")
  # A method that the training has only inlined would stay in the interpreter a hundred times as long as another.
  # Later JDKs lack the option.
  if [ "$1" = launcher ] && is_jdk 25; then jvm+=(-XX:Tier0ProfileDelayFactor=2); fi
}

# Makes the caches of the programs as they are built now. For the tests, which start them as users do, but must not build.
rehearse_all() {
  local module jvm
  for module in launcher ctl; do
    jvm_options "$module"
    use_cache "$module"
  done
}

rehearse_unless_done() {
  rehearsed "$1" && return 0
  # Training uses the default collector, which the user's would collide with.
  [ -z "$users_collector" ] || local -x JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' _JAVA_OPTIONS=''
  # A JVM that is interrupted ends with a code of its own, by which bash takes the matter as settled: it would go on, and
  # carry out the command that somebody has called off.
  trap 'exit 130' INT
  echo "running AOT training for $1 to speed up startup (once after a build)" >&2
  rm -f "$root/$1/target/cetera-$1"{,-small}.aot "$root/$1/target/cetera-$1.rehearsed"
  if ! "rehearse_$1"; then
    rm -f "$root/$1/target/new.aot"
    echo "the AOT training run failed (see $root/$1/target/rehearsal.log); the only effect is slower startup" >&2
  fi
  # Not even a full disk is a reason not to start.
  printf '%s\n' "$cache_for" >"$root/$1/target/cetera-$1.rehearsed" || true
  trap - INT
}

rehearse_launcher() {
  with_members cluster "-XX:AOTCacheOutput=$root/launcher/target/new.aot" exercise_server_at && keep_cache launcher &&
    rehearse_version && keep_cache launcher launcher-small
}

rehearse_version() {
  local jvm class_path
  jvm_options launcher
  class_path launcher
  (unset "${!ETCD_@}" && exec "$JAVA_HOME/bin/java" "${jvm[@]}" -XX:-AOTRecordTraining "-XX:AOTCacheOutput=$root/launcher/target/new.aot" \
    -cp "$class_path" dev.cetera.launcher.Main --version) </dev/null >>"$root/launcher/target/rehearsal.log" 2>&1
}

# Sends a fixed load to the members of `with_members`. The JVM compiles by the resulting profiles from a start on.
exercise_server_at() {
  local jvm class_path
  jvm_options ctl
  class_path launcher
  "$JAVA_HOME/bin/java" "${jvm[@]}" -Dio.netty.jfr.enabled=false -cp "$class_path" dev.cetera.training.TrainingLoad "$@" </dev/null \
    >>"$root/launcher/target/rehearsal.log" 2>&1
}

rehearse_ctl() {
  with_members single -Xlog:disable rehearse_ctl_at
}

# A cache with a hole in it, after a loss of power, would not be noticed by a command: it is synced first.
# $1: the module. $2: the name of the cache, if it is not the module's.
keep_cache() {
  sync "$root/$1/target/new.aot" && mv -f "$root/$1/target/new.aot" "$root/$1/target/cetera-${2:-$1}.aot"
}

# Runs commands against the member of `with_members`.
rehearse_ctl_at() {
  local jvm class_path cache target=$root/ctl/target
  jvm_options ctl
  class_path ctl
  # With profiles, each command would compile every method that the whole training run has used much.
  jvm+=(-XX:-AOTRecordTraining)
  rm -rf "$target/rehearsal" && mkdir "$target/rehearsal" || return 1
  for cache in ctl-small ctl; do
    (unset "${!ETCDCTL_@}" && cd "$target/rehearsal" && exec "$JAVA_HOME/bin/java" "${jvm[@]}" "-XX:AOTCacheOutput=$target/new.aot" \
      -cp "$class_path" dev.cetera.ctl.TrainingRun $cache "$@") </dev/null >"$target/rehearsal.log" 2>&1 &&
      keep_cache ctl $cache || return 1
  done
  rm -rf "$target/rehearsal"
}

# Starts a member, and also a cluster if $1 is "cluster", in one JVM with option $2. Calls $3 with the directory of their
# certificates and their addresses, then ends the JVM by closing its input. True if all went well.
with_members() {
  local jvm class_path pid addresses good=yes target=$root/launcher/target log=$root/launcher/target/rehearsal.log
  # The training of ctl must not overwrite the log of the server's.
  [ "$1" = cluster ] || log=$root/ctl/target/rehearsal-member.log
  jvm_options launcher
  class_path launcher
  rm -rf "$target/rehearsal"
  mkdir "$target/rehearsal" || return 1
  mkfifo "$target/rehearsal/in" "$target/rehearsal/out" || return 1
  "$JAVA_HOME/bin/java" "${jvm[@]}" "$2" -cp "$class_path" dev.cetera.launcher.TrainingRun "$target/rehearsal" "$1" \
    <"$target/rehearsal/in" >"$target/rehearsal/out" 2>"$log" &
  pid=$!
  exec 7>"$target/rehearsal/in" 8<"$target/rehearsal/out"
  # Nothing comes if it ends by itself, which it does when it takes too long.
  { read -ra addresses <&8 && [[ ${addresses[0]:-} == 127.0.0.1:* ]] && "$3" "$target/rehearsal" "${addresses[@]}"; } || good=no
  exec 7>&-
  cat <&8 >/dev/null # what the JVM says while it writes the cache
  wait "$pid" || good=no
  exec 8<&-
  rm -rf "$target/rehearsal"
  [ $good = yes ]
}
