#!/usr/bin/env bash
# Writes expected.tsv and java-start.txt of each directory here; see README.md.
set -euo pipefail
cd "$(dirname "$0")"
hadoop=$(go run -C ../../../../.. ./compat-tests/fetch 3.4.2)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
javac -proc:none -cp "$hadoop/lib/*" -d "$work" SiteDump.java

dump() { # dump <conf> <what>
  java -XX:TieredStopAtLevel=1 -cp "$1:$work:$hadoop:$hadoop/lib/*" -Duser.name=@USER@ -Djava.io.tmpdir="$work" \
    -Djava.security.krb5.realm=EXAMPLE.COM -Djava.security.krb5.kdc=localhost SiteDump "$2" 2>/dev/null
}

for conf in */conf; do
  dump "$conf" keys >"${conf%conf}expected.tsv"
  {
    dump "$conf" start
    if grep -q '<value>kerberos</value>' "$conf/core-site.xml"; then echo "with simple: $(dump "$conf" start-simple)"; fi
  } >"${conf%conf}java-start.txt"
done
