---
- name: Go to {{ gojn_step.where }}
  ansible.builtin.include_tasks: "{{ 'restorecommand.yml' if gojn_step.role in gojn_host_roles else 'none.yml' }}"
