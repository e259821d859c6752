---
- name: Wait, and print the reason once
  when: not ansible_check_mode
  throttle: 1
  environment: "{{ gojn_environment }}"
  vars:
    gojn_await: "{{ gojn_prepare }} journalnode safe-to-restart --wait --roll {{ gojn_whom }} --max-wait"
  block:
    - name: Wait briefly {{ gojn_until }}
      ansible.builtin.shell: # noqa: command-instead-of-shell
        cmd: "{{ gojn_await }} 15s"
      register: gojn_safe
      changed_when: false
      failed_when: gojn_safe.rc not in [0, 1]
    - name: Show the reason
      when: gojn_safe.rc == 1
      ansible.builtin.debug:
        msg: "{{ gojn_safe.stdout_lines + gojn_safe.stderr_lines | reject('match', 'waiting: ') | list }}"
    - name: Keep waiting {{ gojn_until }}
      when: gojn_safe.rc == 1
      ansible.builtin.shell: # noqa: command-instead-of-shell
        cmd: "{{ gojn_await }} {{ gojn_wait_minutes | int }}m"
      changed_when: false
