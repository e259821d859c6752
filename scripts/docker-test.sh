#!/usr/bin/env bash
# docker-test.sh [release] runs compat-tests/docker. It needs root and Go, and permanently installs other missing tools
# with apt-get. It uses the engine that `docker info` finds, or else starts a temporary dockerd with its data in
# .cache/docker. It removes the containers, networks and volumes that it creates, even after a failure or Ctrl-C.
# If the tests cannot run, it prints the reason and skips them, or fails if COMPAT=required.
set -euo pipefail
cd "$(dirname "$0")/.."
PATH=$PATH:/usr/sbin:/sbin # for dockerd and debootstrap; `su` omits these directories
RELEASE=${1:-3.4.2}
export RELEASE COMPOSE_PROJECT=gojn-test-$$
mkdir -p .cache/docker
state=$(cd .cache/docker && pwd -P) # runc rejects a root path that contains a symbolic link
engine=''  # pid of the dockerd that was started here
sockets='' # the socket directory of that dockerd
tests=''   # pid of the tests, while they run

cannot() {
  if [ "${COMPAT:-}" = required ]; then
    echo "docker-test: $1" >&2
    exit 1
  fi
  echo "SKIPPED: the tests in containers: $1"
  exit 0
}

cleanup() {
  local code=$?
  trap '' INT TERM HUP
  # Signal the whole process group, so that a running docker compose also exits.
  if [ -n "$tests" ]; then kill -- "-$tests" 2>/dev/null || true; fi
  if [ -n "$engine" ] || docker info >/dev/null 2>&1; then remove "label=com.docker.compose.project=$COMPOSE_PROJECT"; fi
  if [ -n "$engine" ]; then
    kill "$engine" 2>/dev/null || true
    wait "$engine" 2>/dev/null || true
    if mountpoint -q "$state/data"; then umount "$state/data" || true; fi # the vfs driver leaves it mounted
  fi
  if [ -n "$sockets" ]; then rm -rf --one-file-system "$sockets"; fi
  exit "$code"
}

# shellcheck disable=SC2086 # each id is an argument
remove() { # remove <filter> removes any containers, networks and volumes that the tests left behind
  local filter=$1 ids
  ids=$(docker ps -aq --filter "$filter") && [ -z "$ids" ] || docker rm -fv $ids >/dev/null || true
  ids=$(docker network ls -q --filter "$filter") && [ -z "$ids" ] || docker network rm $ids >/dev/null || true
  ids=$(docker volume ls -q --filter "$filter") && [ -z "$ids" ] || docker volume rm -f $ids >/dev/null || true
}

install() { # install <package for a program that is missing>...
  [ $# -gt 0 ] || return 0
  command -v apt-get >/dev/null || cannot "$* missing, and there is no apt-get to install them"
  echo "installing $*"
  # A freshly booted machine may be upgrading itself, which temporarily locks the package lists and dpkg.
  apt-get update -q >"$state/apt.log" 2>&1 || true
  DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 install -yq --no-install-recommends "$@" \
    >>"$state/apt.log" 2>&1 ||
    cannot "apt-get install $* failed: $(tail -n 3 "$state/apt.log")"
}

start_engine() { # start_engine <storage driver>
  # The cluster's network is internal, so dockerd needs no default bridge, forwarding or iptables rules. The socket path
  # must be short. setsid lets dockerd survive Ctrl-C for the cleanup, and --pdeathsig stops it when this script exits.
  setsid setpriv --pdeathsig TERM dockerd --data-root "$state/data" --exec-root "$sockets/exec" --pidfile "$sockets/pid" \
    --host "unix://$sockets/docker.sock" --bridge=none --ip-forward=false --iptables=false --storage-driver "$1" \
    >"$state/dockerd.log" 2>&1 9>&- &
  engine=$!
  for _ in $(seq 300); do
    if docker info >/dev/null 2>&1; then
      echo "started dockerd with $1"
      return
    fi
    kill -0 "$engine" 2>/dev/null || break
    sleep 0.2
  done
  kill "$engine" 2>/dev/null || true
  wait "$engine" 2>/dev/null || true
  engine=''
  return 1
}

[ "$(id -u)" = 0 ] || cannot "only root can start an engine and look into the volumes of one that runs"
command -v go >/dev/null || cannot "no go in root's PATH (sudo has one of its own: sudo env PATH=\"\$PATH\" make docker-test)"
# Let root run git in a clone that another user owns. go build needs that too, because it calls git.
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=safe.directory GIT_CONFIG_VALUE_0=$PWD
missing=()
command -v docker >/dev/null || missing+=(docker.io)
docker compose version >/dev/null 2>&1 || command -v docker-compose >/dev/null || missing+=(docker-compose)
command -v debootstrap >/dev/null || missing+=(debootstrap)
# Maven downloads Hadoop's jars, and the tests read the edits with Hadoop's tools.
compat-tests/hadoop/jdk.sh 17 >/dev/null || missing+=(openjdk-17-jdk-headless)
command -v mvn >/dev/null || missing+=(maven)
if ! docker info >/dev/null 2>&1; then
  command -v dockerd >/dev/null || [[ " ${missing[*]} " == *" docker.io "* ]] || missing+=(docker.io)
  # If the kernel enables AppArmor, dockerd needs apparmor_parser to start containers.
  if [ "$(cat /sys/module/apparmor/parameters/enabled 2>/dev/null)" = Y ]; then
    command -v apparmor_parser >/dev/null || missing+=(apparmor)
  fi
fi
install "${missing[@]}"

trap cleanup EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM
if ! docker info >/dev/null 2>&1; then
  exec 9>"$state/lock"
  flock -n 9 || cannot "another docker-test has its engine on $state"
  sockets=$(mktemp -d --tmpdir gojn-docker.XXXXXX)
  export DOCKER_HOST=unix://$sockets/docker.sock
  start_engine overlay2 || start_engine vfs || cannot "dockerd does not start: $(tail -n 5 "$state/dockerd.log")"
  # Remove superseded images and the leftovers of killed runs. This is safe because nothing else uses this engine.
  docker ps -aq | xargs -r docker rm -fv >/dev/null
  docker network prune -f >/dev/null
  docker volume ls -q | xargs -r docker volume rm -f >/dev/null
  docker image prune -f >/dev/null
fi

export JOURNALNODE_IMAGE=gojn/journalnode
make docker-image IMAGE="$JOURNALNODE_IMAGE" # override any IMAGE in the environment
JVM_IMAGE=$(./scripts/docker-jvm.sh) || cannot "no JVM image; DEBIAN_MIRROR may name a mirror in reach"
export JVM_IMAGE
go test -c -o "$state/docker.test" ./compat-tests/docker
cd compat-tests/docker
setsid "$state/docker.test" -test.v -test.timeout 12m &
tests=$!
wait "$tests" # unlike a foreground command, wait lets the signal traps run immediately
tests=''
