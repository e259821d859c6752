#!/usr/bin/env bash
# Runs the tests on f2fs, which many kernels lack, in Debian's User-mode Linux. That kernel is a process without a network, and sees this
# machine's files read-only.
set -euo pipefail
cd "$(dirname "$0")/.."

if ! command -v linux.uml >/dev/null || ! command -v modprobe >/dev/null; then
  apt-get update -q
  DEBIAN_FRONTEND=noninteractive apt-get install -yq --no-install-recommends user-mode-linux kmod
fi

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
CGO_ENABLED=0 go test -c -o "$dir" ./internal/core/journal ./internal/addition/fulldisk
cat >"$dir/init" <<END
#!/bin/sh
export PATH=/usr/sbin:/usr/bin:/sbin:/bin TMPDIR=/run COMPAT=required
mount -t proc proc /proc && mount -t sysfs sysfs /sys && mount -t tmpfs tmpfs /run &&
  mkdir /run/lib && ln -s /usr/lib/uml/modules /run/lib/modules && modprobe -d /run -a loop crc32_generic f2fs &&
  "$dir/journal.test" -test.v -test.run '^TestBlockDeviceThatRefusesWrites\$/^f2fs\$' &&
  "$dir/fulldisk.test" -test.v -test.run '^TestPromisesOnFullFileSystems\$/^f2fs\$' &&
  echo 'f2fs is in order'
echo o >/proc/sysrq-trigger
sleep 60
END
chmod +x "$dir/init"

# At its end that kernel signals its whole process group, so it gets a session of its own.
setsid --wait timeout -s KILL 300 linux.uml mem=1G rootfstype=hostfs ro init="$dir/init" con=null con0=null,fd:1 quiet uml_dir="$dir" \
  </dev/null 2>&1 | tr -d '\r' | tee "$dir/output" || true
grep -q '^f2fs is in order$' "$dir/output"
