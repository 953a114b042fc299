# shellcheck shell=bash
# Replaces the functions of jvm.sh that assume a checkout. `home` is the installation directory.
# The launcher and the AOT training both source it, because a cache is valid for one class path only.

# bin/package links the runtime from this JDK.
read_jdk_major() {
  # shellcheck disable=SC2034 # the caller reads it
  major=25
}

# The native libraries are beside the runtime's own.
add_library_path() {
  true
}

# Sets `class_path` of module $1.
class_path() {
  local jar
  class_path=''
  while IFS= read -r jar; do
    class_path+=${class_path:+:}${home:?}/lib/jars/$jar
  done <"${home:?}/lib/$1.classpath"
}

backup_jars() {
  local jar
  while IFS= read -r jar; do printf ':%s' "${home:?}/lib/jars/$jar"; done <"${home:?}/lib/backup.classpath"
}
