---
# Runs the script that "journalnode restore" has written, or its undo. docs/ansible.md has the variables.
- name: Restore the namespace
  hosts:
    - "{{ gojn_namenode_group | default('hdfs_nn') }}"
    - "{{ gojn_journalnode_group | default('hdfs_jn') }}"
    - "{{ gojn_datanode_group | default('hdfs_dn') }}"
    - "{{ gojn_backup_group | default(gojn_namenode_group | default('hdfs_nn')) }}"
  strategy: linear # A step is finished on all its hosts before the next begins.
  any_errors_fatal: true
  become: true
  gather_facts: false
  tasks:
    - name: Follow the script
      environment: "{{ gojn_exports }}"
      ansible.builtin.import_role:
        name: gojn
        tasks_from: restore
