---
- name: Ask the script which NameNode this is
  environment: "{{ gojn_environment }}"
  vars:
    gojn_role: namenode
  ansible.builtin.shell: # noqa: command-instead-of-shell
    cmd: "{{ gojn_run_script }} --role"
  register: gojn_role_answer
  changed_when: false

- name: Note the answer
  ansible.builtin.set_fact:
    gojn_namenode_role: "{{ gojn_role_answer.stdout_lines[-1] }}"

- name: Look for the restored directory
  ansible.builtin.stat:
    path: "{{ gojn_restore_plan.dir }}"
  register: gojn_restored_dir

- name: Copy it if this host needs it
  vars:
    gojn_needs_dir: "{{ gojn_namenode_role == 'first' and gojn_restore == 'begin' and not gojn_restored_dir.stat.exists }}"
  ansible.builtin.include_tasks: "{{ 'restoredir.yml' if gojn_needs_dir else 'none.yml' }}"
