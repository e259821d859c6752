#!/bin/sh
# If the package goes for good, dpkg passes "remove", and rpm 0.
[ "$1" = remove ] || [ "$1" = 0 ] || exit 0
exec /usr/bin/gojn-switch uninstall
