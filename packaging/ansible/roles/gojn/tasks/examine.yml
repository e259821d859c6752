---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - gojn_service_runs in ['gojn', 'java']
      - gojn_package is match('(.*[.](deb|rpm))?$')
      - gojn_journalnode_unit == 'hadoop-hdfs-journalnode'
    fail_msg: >-
      gojn_service_runs must be gojn or java, and gojn_package a deb or an rpm. Only a service named
      hadoop-hdfs-journalnode can be switched: see from-java.md#check
    quiet: true

# A problem does not end the run before all hosts have been examined.
- name: Examine the host
  ignore_errors: true # noqa: ignore-errors
  ignore_unreachable: true
  check_mode: false
  environment: "{{ gojn_environment }}"
  block:
    - name: Reach the host, and let a switch finish that a killed run has begun
      ansible.builtin.shell:
        cmd: |
          {{ gojn_functions }}
          [ ! -e /run/gojn-switch.lock ] || flock -w 180 /run/gojn-switch.lock true
          rm -rf $unpacked && mkdir -m 755 $unpacked && echo $unpacked
      register: gojn_reached
      changed_when: false
    - name: Copy the package aside
      when: gojn_reached.rc | default(1) == 0 and gojn_package | length > 0
      ansible.builtin.copy:
        src: "{{ gojn_package }}"
        dest: "{{ gojn_reached.stdout }}/gojn.{{ gojn_package[-3:] }}"
        mode: "0644"
      register: gojn_copied
      changed_when: false
    - name: Run the check
      when: gojn_reached.rc | default(1) == 0
      ansible.builtin.shell:
        cmd: |
          ({{ gojn_prepare }}
          examine {{ gojn_service_runs }} {{ ansible_play_hosts_all | length }})
          rm -rf {{ gojn_reached.stdout }}
      register: gojn_checked
      changed_when: false

- name: Collect the host's problems
  ansible.builtin.set_fact:
    gojn_problems: >-
      {{ [gojn_reached, gojn_copied, gojn_checked] | selectattr('msg', 'defined') | map(attribute='msg') | select | list
         + gojn_checked.stderr_lines | default([]) }}

- name: Show the check's warnings
  when: gojn_checked.stdout_lines | default([]) | length > 0
  ansible.builtin.debug:
    msg: "{{ gojn_checked.stdout_lines }}"

- name: Report the problems of all hosts # noqa: run-once[task]
  run_once: true
  vars:
    gojn_all_problems: "{{ ansible_play_hosts_all | map('extract', hostvars, 'gojn_problems') | list }}"
  when: gojn_all_problems | flatten | length > 0
  ansible.builtin.fail:
    msg:
      - No host was changed. Correct these problems. To prepare a new host while another is lost, select it with --limit.
      - "{{ dict(ansible_play_hosts_all | zip(gojn_all_problems) | selectattr(1)) }}"
