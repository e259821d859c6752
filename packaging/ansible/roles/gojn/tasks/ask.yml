---
- name: Ask for the next steps
  environment: "{{ gojn_environment }}"
  ansible.builtin.shell: # noqa: command-instead-of-shell
    cmd: "{{ gojn_prepare }} {{ gojn_ask }}"
  register: gojn_answer
  check_mode: false
  changed_when: false
  failed_when: gojn_answer.rc not in [0, 1]

- name: Wait if there are none
  ansible.builtin.include_tasks: "{{ 'none.yml' if gojn_advice.done or gojn_advice.next or ansible_check_mode else 'wait.yml' }}"

- name: Show the answer
  ansible.builtin.debug:
    var: gojn_advice
  changed_when: ansible_check_mode and not gojn_advice.done

# A question may pass by itself, as during a failover. So it ends the run only if it comes in two rounds.
- name: Leave a question to the operator, and end an endless loop
  vars:
    gojn_max_rounds: "{{ 30 * (gojn_from | symmetric_difference(gojn_to) | length + 1) }}"
  ansible.builtin.assert:
    that: >-
      gojn_advice.done or gojn_round | int <= gojn_max_rounds | int and
      (not (gojn_was_asked or ansible_check_mode) if 'question' in gojn_advice else gojn_advice.next | length > 0 or ansible_check_mode)
    fail_msg: >-
      {{ gojn_advice.reason }}. {{ gojn_advice.question.text | default('That has lasted too long.') }} Run the playbook again afterwards.
    quiet: true

- name: Count the round
  ansible.builtin.set_fact:
    gojn_round: "{{ gojn_round | int + 1 }}"
    gojn_was_asked: "{{ 'question' in gojn_advice }}"
