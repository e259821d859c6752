---
# Adds, removes or moves JournalNodes by following "journalnode change-nodes". docs/ansible.md has the variables.
- name: Change the set of JournalNodes
  hosts: "{{ gojn_journalnode_group | default('hdfs_jn') }}:{{ gojn_namenode_group | default('hdfs_nn') }}"
  strategy: linear # No host may run ahead of a step on another host.
  any_errors_fatal: true
  become: true
  gather_facts: false # A lost host is never contacted.
  tasks:
    - name: Follow the command
      environment: "{{ gojn_exports }}"
      ansible.builtin.import_role:
        name: gojn
        tasks_from: change
