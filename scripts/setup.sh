#!/usr/bin/env bash
# Installs any missing test dependencies: JDK 17, Maven, a C compiler for the race detector, systemd-analyze
# for the unit file, the tools that the manual's commands use, a KDC, mkfs tools, a browser, tools for network
# namespaces, nss_wrapper, an LDAP server, shellcheck, and Prometheus. Go and JDK 25 must already be installed.
set -euo pipefail
cd "$(dirname "$0")/.."
PATH=$PATH:/usr/sbin:/sbin # mkfs

missing=()
compat-tests/hadoop/jdk.sh 17 &>/dev/null || missing+=(openjdk-17-jdk-headless)
for pair in mvn:maven gcc:gcc git:git make:make curl:curl scp:openssh-client systemd-analyze:systemd \
  krb5kdc:krb5-kdc kadmin.local:krb5-admin-server kinit:krb5-user mkfs.ext4:e2fsprogs mkfs.xfs:xfsprogs mkfs.btrfs:btrfs-progs \
  chromium:chromium pgrep:procps ip:iproute2 openssl:openssl shellcheck:shellcheck; do
  command -v "${pair%%:*}" >/dev/null || missing+=("${pair#*:}")
done
[ -e /usr/include/stdlib.h ] || missing+=(libc6-dev)
[ -z "$(env LD_PRELOAD=libnss_wrapper.so true 2>&1)" ] || missing+=(libnss-wrapper)
if [ ${#missing[@]} -gt 0 ]; then
  echo "installing ${missing[*]}"
  apt-get update -q
  DEBIAN_FRONTEND=noninteractive apt-get install -yq --no-install-recommends "${missing[@]}"
fi
command -v slapd >/dev/null || scripts/setup-server.sh slapd

# Unpack Prometheus into .cache, because installing the Debian package would start a service.
if ! command -v promtool >/dev/null && [ ! -x .cache/prometheus/usr/bin/promtool ]; then
  echo "unpacking prometheus"
  package=$(mktemp -d)
  (cd "$package" && { apt-get download -q prometheus || { apt-get update -q && apt-get download -q prometheus; }; })
  mkdir -p .cache
  dpkg -x "$package"/prometheus_*.deb .cache/prometheus
  rm -r "$package"
fi
go version
./scripts/hadoop-tools.sh
mvn -version | sed -n 1p
