---
# Installs gojn's package, and switches, upgrades or switches back the JournalNodes. docs/ansible.md has the variables.
- name: Roll out gojn
  hosts: "{{ gojn_journalnode_group | default('hdfs_jn') }}"
  serial: 1 # Restarting two nodes at once aborts the active NameNode.
  any_errors_fatal: true
  become: true
  gather_facts: false
  tasks:
    - name: Bring this host up to date
      ansible.builtin.import_role:
        name: gojn
        tasks_from: rollout

- name: Leave the quorum complete
  hosts: "{{ gojn_journalnode_group | default('hdfs_jn') }}"
  become: true
  gather_facts: false
  tasks:
    - name: Wait for the last node
      ansible.builtin.import_role:
        name: gojn
        tasks_from: await
