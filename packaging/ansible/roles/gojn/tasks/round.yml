---
# Asks for the next steps, runs them, and includes itself again.

# A question may pass by itself, as during a failover. So it ends the run only after some attempts, in two rounds.
- name: Ask until there is something to do
  when: inventory_hostname in gojn_guide_hosts
  environment: "{{ gojn_node_environment }}"
  ansible.builtin.shell: | # noqa: command-instead-of-shell
    {{ gojn_login }}
    journalnode change-nodes --json --from {{ gojn_from | join(',') | quote }} --to {{ gojn_to | join(',') | quote }} \
      --lost {{ gojn_lost | join(',') | quote }}
  register: gojn_answer
  until: >-
    gojn_answer.rc != 1 or ansible_check_mode or (gojn_answer.stdout | from_json).next | length > 0
    or ('question' in gojn_answer.stdout | from_json and gojn_answer.attempts > 4)
  retries: "{{ gojn_wait_minutes | int * 12 }}"
  delay: 3
  check_mode: false
  changed_when: false
  failed_when: gojn_answer.rc not in [0, 1]

- name: Share the answer
  vars:
    gojn_new_advice: "{{ hostvars[gojn_guide_hosts[0]].gojn_answer.stdout | from_json }}"
  ansible.builtin.set_fact:
    gojn_advice: "{{ gojn_new_advice }}"
    gojn_round: "{{ gojn_round | int + 1 }}"
    gojn_was_asked: "{{ 'question' in gojn_new_advice }}"
    gojn_must_decide: "{{ 'question' in gojn_new_advice and (gojn_was_asked or ansible_check_mode) }}"

- name: Show the answer
  when: inventory_hostname in gojn_guide_hosts
  ansible.builtin.debug:
    var: gojn_advice
  changed_when: ansible_check_mode and not gojn_advice.done

- name: Leave a question to the operator, and end an endless loop
  vars:
    gojn_max_rounds: "{{ 30 * (gojn_from | symmetric_difference(gojn_to) | length + 1) }}"
  when: inventory_hostname in gojn_guide_hosts and not gojn_advice.done and (gojn_must_decide or gojn_round | int > gojn_max_rounds | int)
  ansible.builtin.fail:
    msg: >-
      {{ gojn_advice.reason }}. {{ gojn_advice.question.text | default('That is still so after ' ~ gojn_max_rounds ~ ' rounds.') }}
      Run the playbook again afterwards.

- name: Continue
  when: not gojn_advice.done and not ansible_check_mode
  vars:
    # The command takes its own host's site files as the sign that all files have changed.
    gojn_own_names: >-
      {{ gojn_advice.next | map(attribute='host') | select('match', (gojn_guide_name | regex_escape) ~ '([.]|$)') | list }}
    gojn_last_steps: "{{ gojn_advice.next | selectattr('set', 'defined') | selectattr('host', 'in', gojn_own_names) | list }}"
  block:
    - name: Run the steps
      ansible.builtin.include_tasks: step.yml
      loop: "{{ gojn_advice.next | reject('in', gojn_last_steps) | list + gojn_last_steps }}"
      loop_control:
        loop_var: gojn_step
        label: "{{ gojn_step.host }}"
    - name: Ask again
      ansible.builtin.include_tasks: round.yml
