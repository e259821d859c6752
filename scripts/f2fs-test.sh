#!/usr/bin/env bash
# Runs the f2fs tests in User-mode Linux, because many kernels lack f2fs. The guest mounts the host's files read-only.
set -euo pipefail
cd "$(dirname "$0")/.."

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
CGO_ENABLED=0 go test -c -o "$dir" ./jnserver/journal ./jnserver/extension/fulldisk
cat >"$dir/init" <<END
#!/bin/sh
export PATH=/usr/sbin:/usr/bin:/sbin:/bin TMPDIR=/run COMPAT=required
mount -t proc proc /proc && mount -t sysfs sysfs /sys && mount -t tmpfs tmpfs /run &&
  mkdir /run/lib && ln -s /usr/lib/uml/modules /run/lib/modules && modprobe -d /run -a loop crypto-crc32 f2fs &&
  "$dir/journal.test" -test.v -test.run '^TestBlockDeviceThatRefusesWrites\$/^f2fs\$' &&
  "$dir/fulldisk.test" -test.v -test.run '^TestPromisesOnFullFileSystems\$/^f2fs\$' &&
  echo 'f2fs is in order'
echo o >/proc/sysrq-trigger
sleep 60
END
chmod +x "$dir/init"

./scripts/user-mode-linux.sh ro init="$dir/init" | tee "$dir/output"
grep -q '^f2fs is in order$' "$dir/output"
