#!/usr/bin/env bash
# scripts/setup-server.sh slapd|samba|carbon|nscd|disks installs programs of Debian's that tests start by themselves. None of their services starts, now or at
# the next boot. It does nothing where the packages are there.
set -euo pipefail

installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

# Services that the machine has already are not this script's to disable.
missing=() units=()
case ${1:-} in
  slapd) packages=(slapd) units=(slapd) ;;
  carbon) packages=(graphite-carbon) units=(carbon-cache) ;;
  nscd) packages=(nscd) units=(nscd) ;;
  disks) packages=(e2fsprogs xfsprogs btrfs-progs qemu-user-static) ;;
  samba)
    packages=(samba samba-ad-dc samba-ad-provision ldb-tools)
    installed samba || units+=(smbd nmbd samba-ad-dc)
    installed winbind || units+=(winbind)
    ;;
  *) echo "usage: $0 slapd|samba|carbon|nscd|disks" >&2 && exit 2 ;;
esac
for package in "${packages[@]}"; do
  installed "$package" || missing+=("$package")
done
[ ${#missing[@]} -gt 0 ] || exit 0

# Debian's packages ask this file whether they may start a service.
policy=/usr/sbin/policy-rc.d
restore() {
  rm -f "$policy"
  [ ! -e "$policy.before-gojn" ] || mv "$policy.before-gojn" "$policy"
}
[ ! -e "$policy" ] || mv "$policy" "$policy.before-gojn"
trap restore EXIT
printf '#!/bin/sh\nexit 101\n' >"$policy"
chmod +x "$policy"

echo "installing ${missing[*]}"
apt-get update -q
DEBIAN_FRONTEND=noninteractive apt-get install -yq --no-install-recommends "${missing[@]}"
for unit in "${units[@]}"; do
  if command -v systemctl >/dev/null; then systemctl disable "$unit"; else update-rc.d "$unit" disable; fi
done
