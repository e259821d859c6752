---
# Asks for the next steps, runs them, and includes itself again.
- name: Ask on the node that stays
  ansible.builtin.include_tasks: "{{ 'ask.yml' if inventory_hostname in gojn_guide_hosts else 'none.yml' }}"

- name: Share the answer # noqa: run-once[task]
  run_once: true
  ansible.builtin.set_fact:
    gojn_shared: "{{ hostvars[gojn_guide_hosts[0]].gojn_answer.stdout | from_json }}"

- name: Continue
  when: not gojn_shared.done and not ansible_check_mode
  vars:
    # The command takes its own host's site files as the sign that all files have changed.
    gojn_own_names: >-
      {{ gojn_shared.next | map(attribute='host') | select('match', (gojn_guide_name | regex_escape) ~ '([.]|$)') | list }}
    gojn_last_steps: "{{ gojn_shared.next | selectattr('set', 'defined') | selectattr('host', 'in', gojn_own_names) | list }}"
  block:
    - name: Run the steps
      ansible.builtin.include_tasks: step.yml
      loop: "{{ gojn_shared.next | reject('in', gojn_last_steps) | list + gojn_last_steps }}"
      loop_control:
        loop_var: gojn_step
        label: "{{ gojn_step.host }}"
    - name: Ask again
      ansible.builtin.include_tasks: round.yml
