# shellcheck shell=bash
# shellcheck disable=SC2154 # bin/package sources this file and sets the variables
# Assembles `tree`, the self-contained installation, and the archive of it.

# Modules that no code refers to, for diagnosis: jcmd, JMX, and agents such as profilers.
diagnostic_modules=(jdk.jcmd jdk.management.agent jdk.management.jfr java.instrument)
# Modules that libraries refer to only for optional adapters. They are linked if Cetera's own code needs them.
optional_modules=(java.sql java.desktop)
# The JDK's tools run for seconds.
jdk_tool_options=(-J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1)

assemble_tree() {
  local program
  mkdir -p "$tree"/{bin,lib/jars,licenses,share} "$work"/{classes,native}
  for program in cetera ceteractl etcd etcdctl etcdutl; do
    install -m 755 "$root/packaging/launcher" "$tree/bin/$program"
  done
  install -m 644 "$root/bin/jvm.sh" "$root"/packaging/{installed,forward}.sh "$tree/lib"
  install -m 644 "$root"/{LICENSE,NOTICE,cetera.conf.yml} "$tree"
  step "repacking the jars"
  add_jars launcher
  add_jars ctl
  add_backup_libraries
  cp "$built/launcher/target/lib/native/"* "$work/native"
  step "linking the runtime"
  link_runtime
  for program in "$tree"/bin/*; do ln -s java "$tree/runtime/bin/${program##*/}"; done
  normalize "$tree"
  add_caches
  step "writing the SBOM, completions and man pages"
  write_sbom
  add_completions
  add_man_pages
  add_manual
  cp -R "$root/packaging/helm/cetera/monitoring" "$tree/share"
  normalize "$tree"
}

# Adds the jars of module $1, and lists them in the order of the checkout's class path.
add_jars() {
  local class_path jars jar file
  root=$built class_path "$1"
  IFS=: read -ra jars <<<"$class_path"
  for jar in "${jars[@]}"; do
    file=${jar##*/}
    [ "$file" != "cetera-$1.jar" ] || file=cetera-$1-$version.jar
    [ -e "$tree/lib/jars/$file" ] || repack_jar "$jar" "$file"
    echo "$file" >>"$tree/lib/$1.classpath"
  done
}

add_backup_libraries() {
  local jar
  for jar in "$built/ctl/target/lib/backup/"*.jar; do
    [ -e "$tree/lib/jars/${jar##*/}" ] || repack_jar "$jar" "${jar##*/}"
    echo "${jar##*/}" >>"$tree/lib/backup.classpath"
  done
}

# Writes jar $1 as $2, uncompressed: classes compress better together, in the package, than one by one.
# Of the native libraries only this platform's transport is kept, outside of the jar, where Netty loads it without a
# writable and executable /tmp. The others are for other platforms, or for a TLS provider that Cetera does not use.
repack_jar() {
  local classes=$work/classes/$2
  unzip -q "$1" -d "$classes"
  if [ -d "$classes/META-INF/native" ]; then
    find "$classes/META-INF/native" -name "*_epoll_$netty_arch.so" -exec mv -t "$work/native" {} +
    rm -r "$classes/META-INF/native"
  fi
  # Of a WebJar the console serves only ES modules and style sheets.
  if [ -d "$classes/META-INF/resources/webjars" ]; then
    find "$classes/META-INF/resources/webjars" -type f ! -name LICENSE ! -name '*.module.js' ! -name '*.esm.js' ! -name '*.css' \
      ! -name d3-hierarchy.mjs -delete
  fi
  # Of Google's common messages, gRPC refers only to com.google.rpc.
  if [[ $2 == proto-google-common-protos-* ]]; then
    find "$classes" -type f ! -path "$classes/META-INF/*" ! -path "$classes/com/google/rpc/*" -delete
  fi
  normalize "$classes"
  (cd "$classes" && find . -type f -printf '%P\n' | sort | zip -q -0 -X -nw -@ "$tree/lib/jars/$2")
}

# Prints the JDK modules that the code needs, separated by commas.
runtime_modules() {
  # Everything runs on the class path, where module descriptors have no effect.
  find "$work/classes" -name module-info.class -delete
  {
    referenced_modules
    named_modules
    printf '%s\n' "${diagnostic_modules[@]}"
  } | sort -u | paste -sd,
}

# Prints the modules whose classes the jars link against.
referenced_modules() {
  "$JAVA_HOME/bin/jdeps" "${jdk_tool_options[@]}" --multi-release "$need_jdk" --ignore-missing-deps -summary "$work/classes"/* |
    awk -v optional=" ${optional_modules[*]} " '$3 ~ /^(java|jdk)\./ && ($1 ~ /^cetera-/ || !index(optional, " " $3 " ")) { print $3 }'
}

# Prints the modules of the classes that Cetera names in strings, which jdeps cannot see: service providers such as
# com.sun.jndi.dns.DnsContextFactory, and classes loaded by reflection.
named_modules() {
  grep -rahoE '(com\.sun|sun|jdk|javax?)(\.[a-z0-9]+)*\.[A-Z][A-Za-z0-9]*' "$work/classes"/cetera-* | tr . / >"$work/named-classes"
  "$JAVA_HOME/bin/jimage" list "$JAVA_HOME/lib/modules" |
    awk 'NR == FNR { named[$1 ".class"]; next } $1 == "Module:" { module = $2 } $1 in named { print module }' "$work/named-classes" -
}

link_runtime() {
  local modules
  modules=$(runtime_modules)
  quietly "$JAVA_HOME/bin/jlink" "${jdk_tool_options[@]}" --add-modules "$modules" --strip-java-debug-attributes \
    --no-header-files --no-man-pages --output "$tree/runtime"
  # The build machine's CAs must not become the user's. Both programs use the system's bundle.
  rm -f "$tree/runtime/lib/security/cacerts"
  # A peer that restarts in a container has a new address. Go does not cache names; Java's default is 30 s.
  printf '%s\n' networkaddress.cache.ttl=1 networkaddress.cache.negative.ttl=1 >>"$tree/runtime/conf/security/java.security"
  install -m 644 "$work/native"/* "$tree/runtime/lib"
}

# Training records timings, so no two caches are equal. They are therefore reused while their inputs are the same.
add_caches() {
  local archive=${caches_from:-$output/$name.tar.gz} inputs
  inputs=$(cd "$tree" && { echo "$SOURCE_DATE_EPOCH" && find lib runtime -type f -print0 | sort -z | xargs -0 sha256sum; } | sha256sum)
  echo "${inputs%% *}" >"$tree/lib/aot-inputs.sha256"
  if [ "$(tar --extract --to-stdout --file="$archive" "$name/lib/aot-inputs.sha256" 2>/dev/null)" = "${inputs%% *}" ]; then
    step "taking the AOT caches from $archive"
    tar --extract --no-same-owner --file="$archive" -C "$work" "$name"/lib/{launcher,ctl}{,-small}.aot
  elif [ -n "$caches_from" ]; then
    die "bin/package: the AOT caches of $caches_from are for other sources, another commit time or another JDK"
  else
    step "training the AOT caches"
    (train_caches)
  fi
}

# Runs the training of jvm.sh on the tree's runtime and jars. It redefines functions, so call it in a subshell.
train_caches() {
  local module cache
  # shellcheck source=packaging/installed.sh
  . "$tree/lib/installed.sh"
  local home=$tree root=$work/training JAVA_HOME=$tree/runtime
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
  mkdir -p "$root"/{launcher,ctl}/target
  cd "$root" || exit
  for module in launcher ctl; do
    "rehearse_$module" || die "$(tail -n 20 "$root"/*/target/rehearsal*.log)" "bin/package: the AOT training of $module failed"
  done
  for cache in "$root"/*/target/cetera-*.aot; do mv "$cache" "$tree/lib/${cache##*/cetera-}"; done
}

# Runs program $1 of the tree, without the settings of whoever builds.
run_packaged() {
  env -i PATH="$PATH" "$tree/bin/$1" "${@:2}"
}

add_completions() {
  local program
  mkdir -p "$tree"/share/{bash-completion/completions,zsh/site-functions,fish/vendor_completions.d}
  for program in ceteractl etcdctl etcdutl; do
    run_packaged "$program" completion bash >"$tree/share/bash-completion/completions/$program"
    run_packaged "$program" completion zsh >"$tree/share/zsh/site-functions/_$program"
    run_packaged "$program" completion fish >"$tree/share/fish/vendor_completions.d/$program.fish"
  done
}

# Writes each page with the program's own help in place of its line @HELP@.
add_man_pages() {
  local program
  mkdir -p "$tree/share/man/man1"
  for program in cetera ceteractl; do
    run_packaged "$program" --help 2>/dev/null | sed 's/\\/\\e/g; s/-/\\-/g' |
      awk -f "$root/packaging/man/$program.awk" >"$work/help.roff"
    sed -e "s/@VERSION@/$version/; s/@DATE@/$(date --date="@$SOURCE_DATE_EPOCH" +%F)/" -e "/^@HELP@/{r $work/help.roff" -e 'd}' \
      "$root/packaging/man/$program.1" >"$tree/share/man/man1/$program.1"
  done
}

add_manual() {
  local manual=$tree/share/doc/cetera page
  local minor_differences=lab/src/main/java/dev/cetera/lab/differential/minor-differences.md
  mkdir -p "$manual"
  cp -R "$work/sources"/{README.md,CHANGELOG.md,CONTRIBUTING.md,SECURITY.md,docs} "$manual"
  # The page keeps its path, so that the links from and to it resolve.
  install -D -m 644 "$work/sources/$minor_differences" "$manual/$minor_differences"
  find "$manual" -name '*.md' | while read -r page; do replace_source_links "$page"; done
}

# Replaces each link from page $1 to a file that only the sources have with that file's path.
replace_source_links() {
  local target path
  { grep -oP '\]\(\K[\w./-]+(?=\))' "$1" || true; } | sort -u | while read -r target; do
    [ ! -e "${1%/*}/$target" ] || continue
    path=${target##*../}
    sed -i -E -e "s|\[$path\]\($target\)|\`$path\` in the sources|g" \
      -e "s|\[([^][]+)\]\($target\)|\1 (\`$path\` in the sources)|g" "$1"
  done
}

build_archive() {
  reproducible_tar -C "$work" "$name" | gzip -n >"$results/$name.tar.gz"
  cp "$tree/sbom.cdx.json" "$results/$name.cdx.json"
}

# Writes the script $3, which runs program $1 of the installed package as etcd release $2.
write_forwarder() {
  sed "s/@PROGRAM@/$1/g; s/@RELEASE@/$2/g" "$root/packaging/forwarder" >"$3"
  chmod 755 "$3"
}

# Builds for each release an archive with the name and layout of etcd's, out of which installers copy single files.
build_installer_archives() {
  local etcd_release patch directory program
  for etcd_release in 3.3 3.4 3.5 3.6 3.7; do
    patch=$(run_packaged etcd --version --initial-cluster-release=$etcd_release | sed -n 's/^etcd Version: //p')
    directory=etcd-v$patch-linux-$arch
    mkdir "$work/$directory"
    for program in etcd etcdctl etcdutl; do
      write_forwarder "$program" "$etcd_release" "$work/$directory/$program"
    done
    reproducible_tar --mode=755 -C "$work" "$directory" | gzip -n >"$results/$directory.tar.gz"
  done
}
