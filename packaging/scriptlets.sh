# shellcheck shell=sh
# What the Debian package and the RPM do after they have unpacked their files. Their scripts source it, under /bin/sh.

# dpkg and rpm keep the mode of an existing settings file, also in the copies that they set aside. A mode that only adds
# a group is the administrator's choice, and so are a link and an entry of dpkg-statoverride.
protect_settings() {
  for file in /etc/default/cetera /etc/default/cetera.* /etc/default/cetera-backup /etc/default/cetera-backup.*; do
    if [ -f "$file" ] && [ ! -L "$file" ] && ! dpkg-statoverride --list "$file" >/dev/null 2>&1; then
      case $(stat -c %a "$file") in
        *[4-7]) chmod 600 "$file" || echo "Every user can read $file, which may hold passwords." >&2 ;;
      esac
    fi
  done
}

# False if cetera.service runs, and the new build refuses its settings or cannot check them. A restart would then be an outage.
may_restart_member() {
  [ "$(systemctl show --property=MainPID cetera.service)" != MainPID=0 ] || return 0
  /usr/bin/ceteractl service check-config cetera.service </dev/null >/dev/null && return 0
  cat >&2 <<'END'
cetera.service was NOT restarted, and still runs the previous build. Its next start, also after a crash or a reboot, may fail.
Correct the cause above, and run 'systemctl restart cetera' before you upgrade the next member.
See 'Package upgrades' in /usr/share/doc/cetera/docs/install.md.
END
  return 1
}
