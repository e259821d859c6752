#!/usr/bin/env bash
# package.sh VERSION LDFLAGS ARCH... recreates dist/ with a deb, an rpm and a tarball for each architecture, and
# SHA256SUMS. The output is reproducible for a given commit and Go release. The Makefile sets NFPM.
set -euo pipefail
cd "$(dirname "$0")/.."
export VERSION=$1 ARCH LC_ALL=C
ldflags=$2
shift 2
if [[ ! $VERSION =~ ^[0-9][0-9A-Za-z.+~]*$ ]]; then
  echo "VERSION is '$VERSION'; a package needs one like 1.2.0 or 1.2.0~rc1" >&2
  exit 2
fi
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git --git-dir=.git log -1 --no-show-signature --format=%ct 2>/dev/null || stat -c %Y go.mod)}
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -r packaging/linux/. "$work"
mkdir "$work/dist"

for ARCH in "$@"; do
  target=(env CGO_ENABLED=0 GOOS=linux GOARCH="$ARCH" GOAMD64=v1 GOARM64=v8.0 GOFLAGS=-buildvcs=false)
  "${target[@]}" go build -trimpath -ldflags "$ldflags" -o "$work/journalnode" ./cmd/journalnode
  "${target[@]}" ./scripts/licenses.sh >"$work/copyright"
  for prefix in /usr /usr/local; do
    ./scripts/install.sh "$work" $prefix "$work/journalnode"
    cp "$work/copyright" "$work$prefix/share/doc/gojn/"
  done
  find "$work" -exec touch -d "@$SOURCE_DATE_EPOCH" {} +

  name=gojn-$VERSION-linux-$ARCH
  mv "$work/usr/local" "$work/$name"
  tar -C "$work" --sort=name --format=gnu --numeric-owner --owner=0 --group=0 --mtime="@$SOURCE_DATE_EPOCH" -c "$name" |
    gzip -n >"$work/dist/$name.tar.gz"
  for format in deb rpm; do
    go run -C "$work" "$NFPM" package --packager $format --target dist
  done
done
(cd "$work/dist" && sha256sum gojn* >SHA256SUMS)
rm -rf dist
mv "$work/dist" dist
