#!/usr/bin/env bash
# Fails, naming what to install, if this machine cannot run the tests against real Hadoop.
set -euo pipefail
PATH=$PATH:/usr/sbin # the KDC

needs=() packages=()
has_jdk() { "$(dirname "$0")/../compat-tests/hadoop/jdk.sh" "$1" &>/dev/null; }
has_jdk 17 || needs+=("a JDK 17") packages+=(openjdk-17-jdk-headless)
has_jdk 25 || needs+=("a JDK 25, such as Temurin's, in JAVA_HOME, on the PATH or in /usr/lib/jvm")
for pair in mvn:maven krb5kdc:krb5-kdc kadmin.local:krb5-admin-server kinit:krb5-user curl:curl scp:openssh-client; do
  if ! command -v "${pair%%:*}" >/dev/null; then
    needs+=("${pair%%:*}") packages+=("${pair#*:}")
  fi
done
[ ${#needs[@]} -gt 0 ] || exit 0
{
  echo "The tests against real Hadoop cannot run. This machine lacks:"
  printf '  %s\n' "${needs[@]}"
  [ ${#packages[@]} = 0 ] || echo "On Debian 12: sudo apt-get install ${packages[*]}"
  echo "make test needs only Go."
} >&2
exit 1
