#!/usr/bin/env bash
# Installs Debian's Samba for TestSecure_Samba, which only make long runs. None of its services starts, now or at the next boot. It does
# nothing where the packages are there.
set -euo pipefail

installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

missing=() units=()
for package in samba samba-ad-dc samba-ad-provision ldb-tools; do
  installed "$package" || missing+=("$package")
done
[ ${#missing[@]} -gt 0 ] || exit 0
# Services that the machine has already are not this script's to disable.
installed samba || units+=(smbd nmbd samba-ad-dc)
installed winbind || units+=(winbind)

# Debian's packages ask this file whether they may start a service.
policy=/usr/sbin/policy-rc.d
restore() {
  rm -f "$policy"
  [ ! -e "$policy.before-samba" ] || mv "$policy.before-samba" "$policy"
}
[ ! -e "$policy" ] || mv "$policy" "$policy.before-samba"
trap restore EXIT
printf '#!/bin/sh\nexit 101\n' >"$policy"
chmod +x "$policy"

echo "installing ${missing[*]}"
apt-get update -q
DEBIAN_FRONTEND=noninteractive apt-get install -yq --no-install-recommends "${missing[@]}"
for unit in "${units[@]}"; do
  if command -v systemctl >/dev/null; then systemctl disable "$unit"; else update-rc.d "$unit" disable; fi
done
