---
- name: Wait until all nodes receive edits
  when: gojn_was_running and not ansible_check_mode
  throttle: 1
  environment: "{{ gojn_node_environment }}"
  ansible.builtin.shell: "{{ gojn_login }} {{ gojn_await_quorum }}" # noqa: command-instead-of-shell
  register: gojn_safe
  until: gojn_safe.rc != 1
  retries: "{{ gojn_await_retries }}"
  delay: 1
  changed_when: false
