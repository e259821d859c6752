#!/bin/sh
# jdk.sh MAJOR [DIRECTORY] prints the directory of a JDK of that version: the given one, or one from JAVA_HOME, the PATH or /usr/lib/jvm.
for home in "${2:-}" "${JAVA_HOME:-}" "$(readlink -f "$(command -v javac)" | sed 's|/bin/javac$||')" /usr/lib/jvm/*; do
  # conda-forge's JDK 8 has no release file.
  if [ -n "$home" ] && [ -x "$home/bin/javac" ] && { cat "$home/release" || "$home/bin/java" -version; } 2>&1 |
    grep -qE "^(JAVA_VERSION=|openjdk version )\"(1\.)?$1[.\"]"; then
    exec readlink -f "$home"
  fi
done
echo "there is no JDK $1 in JAVA_HOME, on the PATH or in /usr/lib/jvm" >&2
exit 1
