---
- name: Find the configuration directory
  ansible.builtin.shell:
    cmd: |
      {{ gojn_functions }}
      {{ gojn_find_conf_dir[gojn_role] }}
  register: gojn_found
  changed_when: false

- name: Write the list on {{ gojn_step.host }}
  vars:
    gojn_conf_dir: "{{ gojn_found.stdout }}"
    gojn_properties: "{{ gojn_step.set }}"
  ansible.builtin.include_tasks: "{{ gojn_write_list }}"
