#!/usr/bin/env bash
# Fails, naming what to install, if this machine cannot run the tests against real Hadoop.
set -euo pipefail
PATH=$PATH:/usr/sbin # the KDC

needs=() packages=()
major=$(javac -version 2>&1 | sed -nE 's/^javac ([0-9]+).*/\1/p') || true
if ! command -v java >/dev/null || [ "${major:-0}" -lt 17 ]; then
  needs+=("a JDK 17 or later") packages+=(openjdk-17-jdk-headless)
fi
for pair in mvn:maven krb5kdc:krb5-kdc kadmin.local:krb5-admin-server kinit:krb5-user curl:curl scp:openssh-client; do
  if ! command -v "${pair%%:*}" >/dev/null; then
    needs+=("${pair%%:*}") packages+=("${pair#*:}")
  fi
done
[ ${#needs[@]} -gt 0 ] || exit 0
{
  echo "The tests against real Hadoop cannot run. This machine lacks:"
  printf '  %s\n' "${needs[@]}"
  echo "On Debian 12: sudo apt-get install ${packages[*]}"
  echo "make test needs only Go."
} >&2
exit 1
