---
- name: Run one step on its host
  vars:
    gojn_daemon_host: "{{ gojn_step.host }}"
    gojn_role: "{{ gojn_step.role }}"
  block:
    - name: Check that the inventory has the host # noqa: run-once[task]
      run_once: true
      ansible.builtin.assert:
        that: gojn_daemon_hosts | length == 1
        fail_msg: The inventory has no single host for {{ gojn_step.host }}. Add it, or name it in gojn_inventory_names.
        quiet: true

    - name: Go to {{ gojn_step.host }}
      ansible.builtin.include_tasks: >-
        {{ 'none.yml' if inventory_hostname not in gojn_daemon_hosts else 'write.yml' if 'set' in gojn_step else 'command.yml' }}
