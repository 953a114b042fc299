# The files are finished: stripping or repacking them would invalidate the AOT caches.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w1.xzdio
%global use_source_date_epoch_as_buildtime 1
%global _buildhost localhost
# The runtime's own libraries are private.
%global __requires_exclude ^lib(java|jli|jvm|net|nio)[.]so
# "AutoProv: no" would also drop config(cetera), which the package requires of itself.
%global __provides_exclude_from ^/usr/
# Exists from the failed check of an upgrade to the end of its transaction.
%global restart_guard /run/systemd/system/cetera.service.d/cetera-upgrade.conf

Name: cetera
Version: %{cetera_version}
Release: %{cetera_release}
Summary: Distributed key-value store compatible with etcd
License: Apache-2.0 AND GPL-2.0-only WITH Classpath-exception-2.0
Provides: user(cetera) group(cetera)
Requires: coreutils sed /usr/bin/nsenter
Requires(pre): /usr/sbin/useradd
Recommends: ca-certificates

%description
Cetera implements the API, peer protocol, file formats and flags of etcd 3.3
to 3.7. This package contains the server, the command-line client and a private
Java runtime. It can be installed beside etcd.

%install
mkdir -p "%{buildroot}"
cp -a "%{cetera_files}/." "%{buildroot}"

%pre
getent passwd cetera >/dev/null ||
  useradd --system --user-group --no-create-home --home-dir /var/lib/cetera --shell /sbin/nologin cetera

%post
. /usr/lib/cetera/lib/scriptlets.sh
protect_settings
# The directory is not part of the package, so that a removal keeps it. A first installation starts nothing.
[ -e /var/lib/cetera ] || install -d -m 700 -o cetera -g cetera /var/lib/cetera
if [ -d /run/systemd/system ]; then
  rm -f %{restart_guard}
  # The restart is a later script of the package that is being replaced, so only systemd can prevent it.
  if [ "$1" != 1 ] && ! may_restart_member; then
    mkdir -p "$(dirname %{restart_guard})" && printf '[Unit]\nRefuseManualStop=yes\n' >%{restart_guard}
  fi
  systemctl daemon-reload || true
fi

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl disable --now --quiet cetera-backup.service cetera.service || true
fi

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
  member=cetera.service
  [ ! -e %{restart_guard} ] || member=
  # The restart ends only when the member has a quorum. It continues after the timeout.
  [ "$1" = 0 ] || timeout 30 systemctl try-restart $member cetera-backup.service ||
    echo "cetera.service is not ready. Check 'systemctl status cetera' before you upgrade the next member." >&2
fi

%posttrans
if [ -e %{restart_guard} ]; then
  rm -f %{restart_guard}
  rmdir --ignore-fail-on-non-empty "$(dirname %{restart_guard})"
  systemctl daemon-reload || true
fi

%files
%defattr(-,root,root)
%config(noreplace) %attr(600,root,root) /etc/default/cetera
%config(noreplace) %attr(600,root,root) /etc/default/cetera-backup
/usr/bin/*
/usr/lib/cetera
/usr/lib/systemd/system/*
/usr/share/bash-completion/completions/*
/usr/share/cetera
/usr/share/doc/cetera
/usr/share/fish/vendor_completions.d/*
/usr/share/man/man1/*
/usr/share/zsh/site-functions/*
