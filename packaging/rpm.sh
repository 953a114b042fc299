# shellcheck shell=bash
# shellcheck disable=SC2154 # bin/package sources this file and sets the variables
# Builds the RPM from the files of the Debian package.

build_rpm() {
  local files=$work/rpm/files rpm_version=${version/-/\~}
  add_host_files "$files" usr/lib/systemd/system usr/share/zsh/site-functions
  cp "$tree/LICENSE" "$files/usr/share/doc/cetera"
  # rpmbuild reads the dependencies of executable files.
  chmod a+x "$files"/usr/lib/cetera/runtime/lib/{,server/}*.so
  normalize "$files"
  quietly rpmbuild -bb --define "_topdir $work/rpm" --define "_dbpath $work/rpm/database" --define "cetera_files $files" \
    --define "cetera_version $rpm_version" --define "cetera_release 1$snapshot_suffix" "$root/packaging/cetera.spec"
  # Every snapshot has the same file name, so that it replaces the previous one in the output directory.
  mv "$work"/rpm/RPMS/*/*.rpm "$results/cetera-$rpm_version-1.$(uname -m).rpm"
}
