# shellcheck shell=bash
# With these functions the steps of a restore act as another user. docs/troubleshooting.md has a copy.

# Hadoop refuses a user without an account, so unshare gives it root's name, but not root's rights.
as_user() {
  local user="$1" && shift
  if test "$(id -u)" = 0 && test "$user" != root; then
    if id "$user" >/dev/null 2>&1; then PATH=$PATH:/usr/sbin:/sbin runuser -u "$user" -- "$@"; return; fi
    case $1 in hdfs | hadoop*) set -- unshare --map-root-user "$@" ;; esac
    set -- setpriv --reuid "$user" --regid 65534 --clear-groups "$@"
  fi
  "$@"
}

as_owner() { local user; user=$(find -H "$1" -prune -printf %u) && shift && as_user "$user" "$@"; }
