---
# The directory has the keys of delegation tokens, so each copy on the way is private and is removed. Ansible reads a file that it fetches
# as root into memory, so the archive is given to the user who logs in.
- name: Copy the restored directory through the control node
  block:
    - name: Create a private directory on the control node
      delegate_to: localhost
      become: false
      ansible.builtin.tempfile:
        state: directory
      register: gojn_here

    - name: Create a private directory beside the original
      delegate_to: "{{ gojn_script_host }}"
      become: false
      ansible.builtin.tempfile:
        state: directory
        path: /var/tmp
      register: gojn_there

    - name: Pack the directory
      delegate_to: "{{ gojn_script_host }}"
      ansible.builtin.shell: # noqa: command-instead-of-module
        cmd: >-
          set -C; tar -C {{ gojn_restore_plan.dir | quote }} -cf - . >{{ gojn_there.path | quote }}/restored.tar &&
          chown -h {{ gojn_there.uid }} {{ gojn_there.path | quote }}/restored.tar
      changed_when: true

    - name: Fetch it
      delegate_to: "{{ gojn_script_host }}"
      become: false
      ansible.builtin.fetch:
        src: "{{ gojn_there.path }}/restored.tar"
        dest: "{{ gojn_here.path }}/"
        flat: true

    - name: Create its place
      ansible.builtin.file:
        path: "{{ gojn_restore_plan.dir }}.partial"
        state: directory
        mode: "0700"

    - name: Unpack it
      ansible.builtin.unarchive:
        src: "{{ gojn_here.path }}/restored.tar"
        dest: "{{ gojn_restore_plan.dir }}.partial"
        extra_opts: [--no-same-owner]

    - name: Give it its name
      ansible.builtin.command:
        argv: [mv, -T, "{{ gojn_restore_plan.dir }}.partial", "{{ gojn_restore_plan.dir }}"]
      changed_when: true

  always:
    - name: Remove the archive beside the original
      when: gojn_there.path is defined
      delegate_to: "{{ gojn_script_host }}"
      become: false
      ansible.builtin.file:
        path: "{{ gojn_there.path }}"
        state: absent

    - name: Remove the archive on the control node
      when: gojn_here.path is defined
      delegate_to: localhost
      become: false
      ansible.builtin.file:
        path: "{{ gojn_here.path }}"
        state: absent
