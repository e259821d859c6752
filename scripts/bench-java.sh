#!/usr/bin/env bash
# Benchmarks gojn against the Java JournalNode; see compat-tests/bench. With the argument "quick" it runs only a smoke
# test. With no argument it runs all benchmarks and writes the results to docs/internals/performance.md.
#
# To resemble a server, it creates three journaling file systems in image files under .cache. That needs root and 24
# GiB.
# BENCH_FS=xfs uses XFS instead of ext4. BENCH_DIRS=A,B,C uses three existing directories instead of images.
# BENCH_ONLY=REGEXP runs only the benchmarks whose printed names match, and does not update the document.
set -euo pipefail
cd "$(dirname "$0")/.."

PATH=$PATH:/usr/sbin:/sbin

case "${1:-}" in
quick) flags=(-quick) sizes=(4 1 1) ;;
'') flags=(-check) sizes=(20 2 2) ;;
*)
  echo "BENCH is '$1'; it must be quick or empty" >&2
  exit 2
  ;;
esac
if [ -n "${BENCH_ONLY:-}" ]; then
  flags+=(-only "$BENCH_ONLY")
elif [ -z "${1:-}" ]; then
  flags+=(-write docs/internals/performance.md)
fi
case "${BENCH_FS:-ext4}" in
ext4) mkfs=(mkfs.ext4 -q -E 'nodiscard,lazy_itable_init=0,lazy_journal_init=0') ;;
xfs) mkfs=(mkfs.xfs -q -K) flags+=(-slow-xfs) ;;
*)
  echo "BENCH_FS is '$BENCH_FS'; it must be ext4 or xfs" >&2
  exit 2
  ;;
esac

if [ -z "${BENCH_IMAGES:-}" ]; then
  ./scripts/setup.sh
  ./scripts/setup-server.sh network
  if ! command -v strace >/dev/null; then
    echo "installing strace"
    apt-get update -q
    DEBIAN_FRONTEND=noninteractive apt-get install -yq --no-install-recommends strace
  fi
  [ -z "${BENCH_DIRS:-}" ] || exec go run ./compat-tests/bench "${flags[@]}" -dirs "$BENCH_DIRS"
  if [ "$(id -u)" != 0 ]; then
    echo "making file systems needs root; or name three directories: BENCH_DIRS=A,B,C" >&2
    exit 2
  fi
  mkdir -p .cache
  images=$(mktemp -d "$PWD/.cache/bench-XXXXXX")
  trap 'rm -rf "$images"' EXIT
  # A private mount namespace releases the mounts and their loop devices however the run ends.
  BENCH_IMAGES=$images unshare --mount ./scripts/bench-java.sh "${1:-}"
  exit
fi

dirs=
for i in "${!sizes[@]}"; do
  disk=$BENCH_IMAGES/$i
  # Write the whole image now and use direct I/O, so that the host file system neither allocates nor caches it during a
  # run.
  dd if=/dev/zero of="$disk.image" bs=4M count=$((sizes[i] * 256)) oflag=direct status=none
  "${mkfs[@]}" "$disk.image"
  mkdir "$disk"
  mount -o loop "$disk.image" "$disk"
  losetup --direct-io=on "$(findmnt -no SOURCE "$disk")"
  dirs+=${dirs:+,}$disk
done
exec go run ./compat-tests/bench "${flags[@]}" -dirs "$dirs"
