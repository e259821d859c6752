#!/usr/bin/env bash
# setup-server.sh slapd|samba|carbon|nscd|disks|network|ansible|kubernetes installs the Debian packages of programs that the tests start
# themselves. It keeps their services from starting, both now and at boot. It does nothing if the packages are already
# installed.
set -euo pipefail

installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

# units lists the services to disable. It must not include services that were already installed.
missing=() units=()
case ${1:-} in
  slapd) packages=(slapd) units=(slapd) ;;
  carbon) packages=(graphite-carbon) units=(carbon-cache) ;;
  nscd) packages=(nscd) units=(nscd) ;;
  disks) packages=(e2fsprogs xfsprogs btrfs-progs qemu-user-static) ;;
  network) packages=(iproute2) ;;
  ansible) packages=(python3-venv openssh-client) ;;
  kubernetes)
    packages=(containerd runc containernetworking-plugins nftables iproute2 gcc libc6-dev openssl)
    installed containerd || units+=(containerd)
    ;;
  samba)
    packages=(samba samba-ad-dc samba-ad-provision ldb-tools)
    installed samba || units+=(smbd nmbd samba-ad-dc)
    installed winbind || units+=(winbind)
    ;;
  *) echo "usage: $0 slapd|samba|carbon|nscd|disks|network|ansible|kubernetes" >&2 && exit 2 ;;
esac
for package in "${packages[@]}"; do
  installed "$package" || missing+=("$package")
done
[ ${#missing[@]} -gt 0 ] || exit 0

# Debian packages run this script to find out whether they may start a service.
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
