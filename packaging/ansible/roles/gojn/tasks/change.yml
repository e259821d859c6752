---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - gojn_from is defined and gojn_from is not string
      - gojn_to is defined and gojn_to is not string
      - gojn_write_list is defined
      - gojn_to | intersect(gojn_from) | length > 0
    fail_msg: Set gojn_from and gojn_to to lists of nodes that have a node in common, and gojn_write_list to a task file.
    quiet: true

- name: Choose the first node that stays to run the command
  vars:
    gojn_daemon_host: "{{ gojn_to | select('in', gojn_from) | first | regex_replace(':[0-9]+$', '') }}"
  ansible.builtin.set_fact:
    gojn_guide_name: "{{ gojn_daemon_host }}"
    gojn_guide_hosts: "{{ gojn_daemon_hosts }}"
    gojn_round: 0
    gojn_was_asked: false

- name: Check that the inventory has that host
  ansible.builtin.assert:
    that: gojn_guide_hosts | length == 1
    fail_msg: The inventory has no single host for {{ gojn_guide_name }}. Name it in gojn_inventory_names.
    quiet: true

- name: Begin
  ansible.builtin.include_tasks: round.yml
