#!/usr/bin/env bash
. "$(dirname "$0")/../libexec/settings.sh"
exec "$top/bin/hdfs" --daemon "$@"
