#!/usr/bin/env bash
# Measures our JournalNode beside Java's: see compat-tests/bench. The one argument is "quick" for a run that only shows that
# everything works, or empty for the whole, whose figures go into docs/internals/performance.md.
#
# It measures on three new file systems with a journal, as servers have them, in images below .cache. That needs root and 24 GiB.
# BENCH_FS=xfs takes XFS for ext4; BENCH_DIRS=A,B,C takes three directories on disks of your own instead.
# BENCH_ONLY=REGEXP runs only the rows whose names match, as they are printed during a run, and does not write the document.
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
xfs) mkfs=(mkfs.xfs -q -K) ;;
*)
  echo "BENCH_FS is '$BENCH_FS'; it must be ext4 or xfs" >&2
  exit 2
  ;;
esac

if [ -z "${BENCH_IMAGES:-}" ]; then
  ./scripts/setup.sh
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
  # The mounts end with their namespace, however the run ends, and the loop devices with the mounts.
  BENCH_IMAGES=$images unshare --mount ./scripts/bench-java.sh "${1:-}"
  exit
fi

dirs=
for i in "${!sizes[@]}"; do
  disk=$BENCH_IMAGES/$i
  # Written whole and used without the page cache, or the file system below would grow and cache it.
  dd if=/dev/zero of="$disk.image" bs=4M count=$((sizes[i] * 256)) oflag=direct status=none
  "${mkfs[@]}" "$disk.image"
  mkdir "$disk"
  mount -o loop "$disk.image" "$disk"
  losetup --direct-io=on "$(findmnt -no SOURCE "$disk")"
  dirs+=${dirs:+,}$disk
done
exec go run ./compat-tests/bench "${flags[@]}" -dirs "$dirs"
