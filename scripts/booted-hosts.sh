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

# boot_hosts [option of systemd-nspawn]... boots a copy of the template for each host, and connects them.
boot_hosts() {
  local host binds=(--bind-ro="$jars:/opt/hadoop" --bind-ro="$jdk" "$@")
  [ ! -d /etc/java-17-openjdk ] || binds+=(--bind-ro=/etc/java-17-openjdk)
  for host in "${hosts[@]}"; do
    works[$host]=$(mktemp -d)
    use "$host"
    cp -a "$template/root" "$work/root"
    echo "$host" >"$work/root/etc/hostname"
    boot bookworm --hostname="$host" --resolv-conf=off "${binds[@]}"
    leaders[$host]=$leader nspawns[$host]=$nspawn
    if [ "$host" = m1 ]; then
      in_lan ip link add lan up type bridge
      in_lan ip address add "$(address m1)/24" dev lan
    else
      in_lan ip link add "$host" up master lan type veth peer eth0 netns "$leader"
      in_net ip address add "$(address "$host")/24" dev eth0
      in_net ip link set eth0 up
    fi
  done
}

jdk=$(compat-tests/hadoop/jdk.sh 17) || lacking "there is no JDK 17"
./scripts/setup-server.sh network
jars=$(go run ./compat-tests/fetch 3.4.2)
