---
# A ticket of its own leaves root's tickets alone, and cannot expire during a long run.
gojn_login: |
  {% if gojn_principal %}
  tickets=$(mktemp) || exit 2
  trap 'rm -f "$tickets"' EXIT
  export KRB5CCNAME="FILE:$tickets"
  kinit -kt {{ gojn_keytab | quote }} {{ gojn_principal | quote }} || exit 2
  {% else %}
  export HADOOP_USER_NAME={{ gojn_superuser | quote }}
  {% endif %}

# The functions travel in the environment, because Ansible prints the whole command after a failure.
gojn_exports:
  GOJN_FUNCTIONS: "{{ lookup('ansible.builtin.file', 'functions.sh') }}"
gojn_functions: eval "$GOJN_FUNCTIONS" && unset GOJN_FUNCTIONS
gojn_find_conf_dir:
  journalnode: conf_dir {{ gojn_journalnode_unit | quote }} journalnode {{ gojn_journalnode_conf_dir | quote }}
  namenode: conf_dir {{ gojn_namenode_unit | quote }} namenode {{ gojn_namenode_conf_dir | quote }}
  datanode: conf_dir {{ gojn_datanode_unit | quote }} datanode {{ gojn_datanode_conf_dir | quote }}

# This begins each command.
gojn_prepare: |
  {{ gojn_functions }}
  HADOOP_CONF_DIR=$({{ gojn_find_conf_dir[gojn_role | default('journalnode')] }}) || exit 2
  export HADOOP_CONF_DIR
  {{ gojn_login }}

gojn_ask: >-
  journalnode change-nodes --json --from {{ gojn_from | join(',') | quote }} --to {{ gojn_to | join(',') | quote }}
  --lost {{ gojn_lost | join(',') | quote }}
gojn_advice: "{{ gojn_answer.stdout | from_json }}"

# These are the inventory's hosts for gojn_daemon_host, a name from the site files. Either name may lack its domain.
gojn_daemon_name: "{{ gojn_inventory_names[gojn_daemon_host] | default(gojn_daemon_host) }}"
gojn_daemon_hosts: >-
  {{ ansible_play_hosts_all | select('match', (gojn_daemon_name | regex_escape) ~ '([.]|$)') | list
     or ansible_play_hosts_all | select('eq', gojn_daemon_name.split('.')[0]) | list }}

gojn_restore_plan: "{{ gojn_script_answer.stdout | from_json }}"
gojn_restore_phases:
  begin: "{{ ['begin', 'check' if 'check' in gojn_restore_plan.steps | map(attribute='phase') else 'finish'] }}"
  finish: [check, finish]
  undo: [undo]
gojn_restore_steps: "{{ gojn_restore_plan.steps | selectattr('phase', 'in', gojn_restore_phases[gojn_restore]) | list }}"

# A step for the backup changes nothing on a host without the service.
gojn_roles_by_group: >-
  {{ ['backup'] + ['namenode'] * (gojn_namenode_group | default('hdfs_nn') in group_names)
     + ['journalnode'] * (gojn_journalnode_group | default('hdfs_jn') in group_names)
     + ['datanode'] * (gojn_datanode_group | default('hdfs_dn') in group_names) }}

# Only the steps on the NameNodes call HDFS, so only those hosts need the keytab.
gojn_run_script: |-
  {{ gojn_functions }}
  {% if gojn_role != 'backup' %}
  HADOOP_CONF_DIR=$({{ gojn_find_conf_dir[gojn_role] }}) || exit 2
  export HADOOP_CONF_DIR HADOOP_USER_NAME={{ gojn_superuser | quote }}
  {% endif %}
  {{ gojn_login if gojn_role == 'namenode' else '' }}
  JOURNALNODE_UNIT={{ gojn_journalnode_unit | quote }} NAMENODE_UNIT={{ gojn_namenode_unit | quote }} \
    ZKFC_UNIT={{ gojn_zkfc_unit | quote }} DATANODE_UNIT={{ gojn_datanode_unit | quote }} bash {{ gojn_script | quote }}
