---
- name: Go to {{ gojn_step.where }}
  ansible.builtin.include_tasks: >-
    {{ 'restorecommand.yml' if gojn_step.role in gojn_roles_by_group + [gojn_namenode_role | default('')] else 'none.yml' }}
