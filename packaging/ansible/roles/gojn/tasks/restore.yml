---
- name: Check the variables # noqa: run-once[task]
  run_once: true
  ansible.builtin.assert:
    that:
      - gojn_script is defined and gojn_script.startswith('/')
      - gojn_script_host is defined
      - gojn_restore in ['begin', 'finish', 'undo']
    fail_msg: >-
      Set gojn_script to the script's full path, and gojn_script_host to the host on which journalnode restore has written it.
      gojn_restore is begin, finish or undo.
    quiet: true

- name: Read the script # noqa: run-once[task]
  run_once: true
  delegate_to: "{{ gojn_script_host }}"
  check_mode: false
  block:
    - name: Fetch its text
      ansible.builtin.slurp:
        src: "{{ gojn_script }}"
      register: gojn_script_file
    - name: Ask it for its steps
      ansible.builtin.command:
        argv: [bash, "{{ gojn_script }}", --json]
      register: gojn_script_answer
      changed_when: false

- name: Show the steps # noqa: run-once[task]
  run_once: true
  ansible.builtin.debug:
    msg: "{{ gojn_restore_steps | map(attribute='name') | zip(gojn_restore_steps | map(attribute='what')) | map('join', '. ') | list }}"

- name: Carry them out
  when: not ansible_check_mode
  block:
    # The script keeps its records beside itself, so the same path lets an operator run or repeat a step by hand.
    - name: Create the script's directory
      ansible.builtin.command:
        argv: [mkdir, -p, "{{ gojn_script | dirname }}"]
        creates: "{{ gojn_script | dirname }}"

    - name: Copy the script
      ansible.builtin.copy:
        content: "{{ gojn_script_file.content | b64decode }}"
        dest: "{{ gojn_script }}"
        mode: "0644"

    - name: Find the roles of each host
      ansible.builtin.include_tasks: "{{ 'restoreroles.yml' if 'namenode' in gojn_roles_by_group else 'none.yml' }}"

    - name: Note them
      ansible.builtin.set_fact:
        gojn_host_roles: "{{ gojn_roles_by_group + [gojn_namenode_role | default('')] }}"

    # A misspelled group would leave its daemons running.
    - name: Check that each step has a host # noqa: run-once[task]
      run_once: true
      vars:
        gojn_all_roles: "{{ ansible_play_hosts | map('extract', hostvars, 'gojn_host_roles') | flatten }}"
        gojn_missing: >-
          {{ gojn_restore_steps | rejectattr('role', 'eq', 'other') | rejectattr('role', 'in', gojn_all_roles)
             | map(attribute='where') | unique | list }}
      ansible.builtin.assert:
        that:
          - gojn_missing | length == 0
          - gojn_all_roles | select('eq', 'first') | list | length < 2
        fail_msg: >-
          The inventory's groups have no host for {{ gojn_missing | join(', ') or 'the other NameNodes: two hosts have the same ID' }}.
        quiet: true

    - name: Run each step
      ansible.builtin.include_tasks: restorestep.yml
      loop: "{{ gojn_restore_steps }}"
      loop_control:
        loop_var: gojn_step
        label: "{{ gojn_step.name }}"

    - name: Show the way on and the way back # noqa: run-once[task]
      run_once: true
      when: gojn_restore_steps[-1].phase == 'check'
      ansible.builtin.debug:
        msg:
          - The DataNodes are still stopped. Check that the files that you need exist.
          - To start the DataNodes, which cannot be undone, run this playbook again with -e gojn_restore=finish
          - To undo the restore, run it again with -e gojn_restore=undo
