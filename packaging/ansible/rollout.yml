---
# Installs gojn's package, and switches, upgrades or switches back the JournalNodes. docs/ansible.md has the variables.
- name: Examine all hosts before one is changed
  hosts: "{{ gojn_journalnode_group | default('hdfs_jn') }}"
  any_errors_fatal: true
  become: true
  gather_facts: false
  tasks:
    - name: Examine this host
      environment: "{{ gojn_exports }}"
      ansible.builtin.import_role:
        name: gojn
        tasks_from: examine

- name: Roll out gojn
  hosts: "{{ gojn_journalnode_group | default('hdfs_jn') }}"
  serial: 1 # Restarting two nodes at once aborts the active NameNode.
  any_errors_fatal: true
  become: true
  gather_facts: false
  tasks:
    - name: Bring this host up to date
      environment: "{{ gojn_exports }}"
      ansible.builtin.import_role:
        name: gojn
        tasks_from: rollout

- name: Leave the quorum complete
  hosts: "{{ gojn_journalnode_group | default('hdfs_jn') }}"
  become: true
  gather_facts: false
  tasks:
    - name: Wait for the last node
      when: gojn_due.stdout | length > 0 and 'running' in gojn_due.stderr_lines
      vars:
        gojn_whom: ""
        gojn_until: until all nodes receive edits
      environment: "{{ gojn_exports }}"
      ansible.builtin.import_role:
        name: gojn
        tasks_from: await
