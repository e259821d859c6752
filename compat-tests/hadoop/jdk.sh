#!/bin/sh
# jdk.sh MAJOR prints the directory of a JDK of that version, from JAVA_HOME, the PATH or /usr/lib/jvm.
for home in "${JAVA_HOME:-}" "$(readlink -f "$(command -v javac)" | sed 's|/bin/javac$||')" /usr/lib/jvm/*; do
  if [ -x "$home/bin/javac" ] && grep -qs "^JAVA_VERSION=\"$1[.\"]" "$home/release"; then
    exec readlink -f "$home"
  fi
done
echo "there is no JDK $1 in JAVA_HOME, on the PATH or in /usr/lib/jvm" >&2
exit 1
