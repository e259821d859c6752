---
# docs/ansible.md describes these variables. The names of the units are those of TDP.
gojn_journalnode_unit: hadoop-hdfs-journalnode
gojn_namenode_unit: hadoop-hdfs-namenode
gojn_zkfc_unit: hadoop-hdfs-zkfc
gojn_datanode_unit: hadoop-hdfs-datanode
gojn_journalnode_conf_dir: ""
gojn_namenode_conf_dir: ""
gojn_datanode_conf_dir: ""

gojn_superuser: hdfs
gojn_principal: ""
gojn_keytab: /etc/security/keytabs/hdfs.headless.keytab
gojn_environment: {}
gojn_wait_minutes: 30

# rollout.yml
gojn_package: ""
gojn_service_runs: gojn

# change-nodes.yml also needs gojn_from, gojn_to and gojn_write_list.
gojn_lost: []
gojn_inventory_names: {}

# restore.yml also needs gojn_script and gojn_script_host.
gojn_restore: begin
gojn_confirm: false
