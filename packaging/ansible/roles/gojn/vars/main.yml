---
# This begins each command. A ticket of its own leaves root's tickets alone, and cannot expire during a long run.
gojn_login: |
  {% if gojn_principal %}
  tickets=$(mktemp) || exit 2
  trap 'rm -f "$tickets"' EXIT
  export KRB5CCNAME="FILE:$tickets"
  kinit -kt {{ gojn_keytab | quote }} {{ gojn_principal | quote }} || exit 2
  {% else %}
  export HADOOP_USER_NAME={{ gojn_superuser | quote }}
  {% endif %}
gojn_node_environment: "{{ gojn_environment | combine({'HADOOP_CONF_DIR': gojn_journalnode_conf_dir}) }}"

# Ansible repeats this short wait, because a command on a host outlives a run that is killed.
gojn_await_quorum: journalnode safe-to-restart --wait --roll --max-wait 15s
gojn_await_retries: "{{ gojn_wait_minutes | int * 4 }}"
gojn_was_running: "{{ 'running' in gojn_due.stderr_lines }}"

# These are the inventory's hosts for gojn_daemon_host, a name from the site files. Either name may lack its domain.
gojn_daemon_name: "{{ gojn_inventory_names[gojn_daemon_host] | default(gojn_daemon_host) }}"
gojn_daemon_hosts: >-
  {{ ansible_play_hosts_all | select('match', (gojn_daemon_name | regex_escape) ~ '([.]|$)') | list
     or ansible_play_hosts_all | select('eq', gojn_daemon_name.split('.')[0]) | list }}
