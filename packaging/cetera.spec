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

Name: cetera
Version: %{cetera_version}
Release: %{cetera_release}
Summary: Distributed key-value store compatible with etcd
License: Apache-2.0 AND GPL-2.0-only WITH Classpath-exception-2.0
Provides: user(cetera) group(cetera)
Requires: coreutils sed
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
# The directory is not part of the package, so that a removal keeps it. A first installation starts nothing.
[ -e /var/lib/cetera ] || install -d -m 700 -o cetera -g cetera /var/lib/cetera
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl disable --now --quiet cetera-backup.service cetera.service || true
fi

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
  # The restart ends only when the member has a quorum. It continues after the timeout.
  [ "$1" = 0 ] || timeout 30 systemctl try-restart cetera.service cetera-backup.service ||
    echo "cetera.service is not ready. Check 'systemctl status cetera' before you upgrade the next member." >&2
fi

%files
%defattr(-,root,root)
%config(noreplace) /etc/default/cetera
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
