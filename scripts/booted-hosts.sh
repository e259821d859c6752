# shellcheck shell=bash
# Shared helpers for the tests that boot several Debian hosts with Hadoop 3.4.2. Set hosts to names from m1 on, and then source this file as
# root from the top of the repository. The hosts share a bridge in the network namespace of m1, which leads nowhere else.
. scripts/booted-debian.sh

patience=600 # JVMs start slowly
declare -A works leaders nspawns

# use <host> directs the helpers of booted-debian.sh to a host. on <host> <command...> runs a helper or a command for that host.
use() { name=gojn-hosts-$$-$1 work=${works[$1]:-} leader=${leaders[$1]:-} nspawn=${nspawns[$1]:-}; }
on() { (use "$1" && "${@:2}"); }
each() { for host in "${hosts[@]:?}"; do on "$host" "$@"; done | paste -sd ' '; }
address() { echo "192.0.2.${1#m}"; }
hardware_address() { echo "02:00:00:00:00:0${1#m}"; }
device() { if [ "$1" = m1 ]; then echo lan; else echo eth0; fi; }
in_lan() { nsenter -t "${leaders[m1]}" -n -- "$@"; }

halt_hosts() {
  local host
  for host in "${hosts[@]}"; do use "$host" && halt; done
  rm -rf --one-file-system "$scratch" "${template:-$scratch}"
}
trap '[ $? = 0 ] || failed=1; halt_hosts' EXIT

java_unit() { # java_unit <name> <directory below /etc/hadoop> <arguments of hdfs>. No unit restarts a daemon that aborts.
  printf '%s\n' '[Service]' User=hdfs "Environment=HADOOP_CONF_DIR=/etc/hadoop/$2" "ExecStart=/usr/bin/hdfs ${*:3}" \
    SuccessExitStatus=143 '[Install]' WantedBy=multi-user.target >"$work/root/etc/systemd/system/$1.service"
}

# make_template [package]... fills $work/root with what all hosts have in common: their names, the packages, and the command hdfs.
make_template() {
  local host
  new_root bookworm "$@"
  template=$work
  { echo 127.0.0.1 localhost; for host in "${hosts[@]}"; do echo "$(address "$host") $host"; done; } >"$work/root/etc/hosts"
  sed -i 's/^hosts:.*/hosts: files/' "$work/root/etc/nsswitch.conf"
  ln -sf /dev/null "$work/root/etc/systemd/system/apt-daily.timer"
  : >"$work/root/etc/machine-id"
  install scripts/hdfs-from-jars.sh "$work/root/usr/bin/hdfs"
  ln -s "$jdk/bin/java" "$work/root/usr/bin/java"
}

# boot_hosts [option of systemd-nspawn]... boots all hosts.
boot_hosts() { local host && for host in "${hosts[@]}"; do boot_host "$host" "$@"; done; }

# boot_host <host> [option of systemd-nspawn]... boots a new copy of the template, and connects it. m1 must come first.
boot_host() {
  local host=$1 binds=(--bind-ro="$jars:/opt/hadoop" --bind-ro="$jdk" "${@:2}")
  [ ! -d /etc/java-17-openjdk ] || binds+=(--bind-ro=/etc/java-17-openjdk)
  works[$host]=$(mktemp -d)
  use "$host"
  cp -a "$template/root" "$work/root"
  echo "$host" >"$work/root/etc/hostname"
  boot bookworm --hostname="$host" --resolv-conf=off "${binds[@]}"
  leaders[$host]=$leader nspawns[$host]=$nspawn
  if [ "$host" = m1 ]; then
    in_lan ip link add lan type bridge
  else
    in_lan ip link add "$host" up master lan type veth peer eth0 netns "$leader"
  fi
  in_net ip address add "$(address "$host")/24" dev "$(device "$host")"
  in_net ip link set "$(device "$host")" up address "$(hardware_address "$host")"
}

# lose_host <host> ends a host and removes its files. No other host learns of that, and nothing answers for its address.
lose_host() {
  local host
  for host in "${hosts[@]}"; do
    on "$host" in_net ip neighbour replace "$(address "$1")" lladdr "$(hardware_address "$1")" dev "$(device "$host")"
  done
  in_lan ip link delete "$1"
  use "$1" && halt
  unset "works[$1]" "leaders[$1]" "nspawns[$1]"
}

jdk=$(compat-tests/hadoop/jdk.sh 17) || lacking "there is no JDK 17"
./scripts/setup-server.sh network
jars=$(go run ./compat-tests/fetch 3.4.2)
