---
# Two NameNodes must not try to become active at the same moment.
- name: Run step {{ gojn_step.name ~ ', ' ~ gojn_step.what }}
  throttle: "{{ 1 if gojn_step.role == 'namenode' else 0 }}"
  environment: "{{ gojn_environment }}"
  vars:
    gojn_role: "{{ 'namenode' if gojn_step.role in ['first', 'other'] else gojn_step.role }}"
  ansible.builtin.shell: # noqa: command-instead-of-shell
    cmd: "{{ gojn_run_script }} {{ gojn_step.name }}"
    stdin: "{{ 'yes' if gojn_confirm | bool and gojn_step.name == '1' else 'no' }}"
  register: gojn_result
  changed_when: "'Nothing was changed' not in gojn_result.stdout"

- name: Show what it has found # noqa: run-once[task]
  run_once: true
  vars:
    gojn_results: >-
      {{ ansible_play_hosts | map('extract', hostvars) | selectattr('gojn_result', 'defined') | map(attribute='gojn_result.stdout_lines') }}
  ansible.builtin.debug:
    msg: "{{ gojn_results | selectattr('0', 'eq', gojn_result.stdout_lines[0]) | flatten | reject('match', 'Step ') | unique | list }}"
