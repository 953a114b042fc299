# shellcheck shell=bash
# shellcheck disable=SC2154 # bin/package sources this file and sets the variables
# Builds the Debian package from `tree`.

# Prints the Debian packages that the runtime's binaries need, in the syntax of a Depends field.
runtime_dependencies() (
  cd "$(mktemp -d "$work/shlibdeps.XXXXXX")" || exit
  mkdir debian && touch debian/control
  dpkg-shlibdeps -O --warnings=0 --ignore-missing-info -l"$tree/runtime/lib" -l"$tree/runtime/lib/server" \
    "$tree"/runtime/{bin/java,lib/*.so,lib/server/*.so} 2>errors | sed 's/^shlibs:Depends=//' || die "$(cat errors)"
)

# Fills $1 with the files that the RPM has too. $2 and $3: the directories of systemd units and of zsh completions.
add_host_files() {
  local target=$1 doc=$1/usr/share/doc/cetera files=$root/packaging/debian program
  mkdir -p "$target"/{usr/bin,usr/lib/cetera,usr/share/man/man1} "$doc"
  cp -R "$tree"/{bin,lib,runtime} "$target/usr/lib/cetera"
  sed -i '1c#!/bin/bash' "$target"/usr/lib/cetera/bin/*
  install -m 644 "$root/packaging/scriptlets.sh" "$target/usr/lib/cetera/lib"
  # For use-cetera.conf.
  write_forwarder etcd none "$target/usr/lib/cetera/lib/etcd-forwarder"
  # The names of etcd stay out of /usr/bin, which leaves them to etcd-server and etcd-client.
  for program in cetera ceteractl; do
    ln -s "../lib/cetera/bin/$program" "$target/usr/bin/$program"
    gzip -9n <"$tree/share/man/man1/$program.1" >"$target/usr/share/man/man1/$program.1.gz"
  done
  install -D -m 644 -t "$target/usr/share/bash-completion/completions" "$tree/share/bash-completion/completions/ceteractl"
  install -D -m 644 -t "$target/$3" "$tree/share/zsh/site-functions/_ceteractl"
  install -D -m 644 -t "$target/usr/share/fish/vendor_completions.d" "$tree/share/fish/vendor_completions.d/ceteractl.fish"
  install -D -m 644 -t "$target/$2" "$files"/cetera{,-backup}.service
  install -D -m 644 -t "$target/usr/share/cetera" "$files"/use-cetera.conf "$tree/cetera.conf.yml" "$tree/sbom.cdx.json"
  cp -R "$tree/share/monitoring" "$target/usr/share/cetera"
  install -D -m 644 "$files/default" "$target/etc/default/cetera"
  install -D -m 644 "$files/backup-default" "$target/etc/default/cetera-backup"
  cp -R "$tree"/{NOTICE,licenses} "$tree"/share/doc/cetera/* "$doc"
}

build_deb() {
  local deb=$work/deb files=$root/packaging/debian depends
  local doc=$deb/usr/share/doc/cetera deb_version=${version/-/\~}
  local maintainer="${DEBFULLNAME:-Cetera project} <${DEBEMAIL:-packages@cetera.invalid}>"
  add_host_files "$deb" lib/systemd/system usr/share/zsh/vendor-completions
  mkdir "$deb/DEBIAN"
  cp "$files/copyright" "$doc"
  chmod a-x "$deb"/usr/lib/cetera/runtime/lib/{,server/}*.so
  install -D -m 644 "$files/lintian-overrides" "$deb/usr/share/lintian/overrides/cetera"
  printf 'cetera (%s) unstable; urgency=medium\n\n  * Cetera %s.\n\n -- %s  %s\n' "$deb_version$snapshot_suffix" "$version" \
    "$maintainer" "$(date --rfc-email --date="@$SOURCE_DATE_EPOCH")" | gzip -9n >"$doc/changelog.gz"

  depends=$(runtime_dependencies)
  cat - "$files/control" >"$work/control" <<EOF
Package: cetera
Version: $deb_version$snapshot_suffix
Architecture: $arch
Maintainer: $maintainer
Installed-Size: $(find "$deb" -type f -printf '%s\n' | awk '{ kib += int(($1 + 1023) / 1024) } END { print kib }')
Depends: adduser, $depends
EOF
  (cd "$deb" && find lib usr -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  printf '%s\n' /etc/default/cetera{,-backup} >"$deb/DEBIAN/conffiles"
  install -m 644 "$work/control" "$deb/DEBIAN"
  install -m 755 "$files"/{postinst,prerm,postrm} "$deb/DEBIAN"
  normalize "$deb"
  chmod 600 "$deb"/etc/default/*
  # One thread: xz splits its input differently when it has several. Level 6 takes five times as long.
  quietly dpkg-deb --root-owner-group -Zxz -z1 --threads-max=1 --build "$deb" "$results/cetera_${deb_version}_$arch.deb"
}
