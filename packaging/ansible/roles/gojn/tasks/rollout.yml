---
# Ansible continues with the next host if one has become unreachable.
- name: Check that the previous hosts are done
  ansible.builtin.assert:
    that: >-
      ansible_play_hosts_all[:ansible_play_hosts_all.index(inventory_hostname)]
      | map('extract', hostvars) | rejectattr('gojn_is_done', 'defined') | list | length == 0
    fail_msg: The previous host has become unreachable, and its node may be down.
    quiet: true

- name: Find out whether gojn's service would read another configuration directory
  ansible.builtin.shell:
    cmd: |
      {{ gojn_functions }}
      dir=$({{ gojn_find_conf_dir.journalnode }}) || exit
      [ "$(readlink -m "$dir")" = "$(readlink -m "$(next_conf_dir)")" ] || { echo "$dir" && stat -Lc 0%a /etc/default/$node || echo 0600; }
  register: gojn_setting
  check_mode: false
  changed_when: false

- name: Give it the right one, and keep the file's mode, because it may contain a password
  when: gojn_setting.stdout | length > 0
  ansible.builtin.lineinfile:
    path: /etc/default/hadoop-hdfs-journalnode
    regexp: ^HADOOP_CONF_DIR=
    line: HADOOP_CONF_DIR={{ gojn_setting.stdout_lines[0] }}
    create: true
    mode: "{{ gojn_setting.stdout_lines[1] }}"

- name: Install the package, which does not affect a running node
  when: gojn_package | length > 0
  vars:
    gojn_package_file: /var/cache/gojn.{{ gojn_package[-3:] }}
  block:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ gojn_package }}"
        dest: "{{ gojn_package_file }}"
        mode: "0644"
      register: gojn_copy
    - name: Install the deb
      when: gojn_package.endswith('.deb') and not (ansible_check_mode and gojn_copy is changed)
      ansible.builtin.apt:
        deb: "{{ gojn_package_file }}"
        allow_downgrade: true
    - name: Install the rpm, which is not signed
      when: gojn_package.endswith('.rpm') and not (ansible_check_mode and gojn_copy is changed)
      ansible.builtin.package:
        name: "{{ gojn_package_file }}"
        allow_downgrade: true
        disable_gpg_check: true

- name: Find out what is due
  ansible.builtin.shell:
    cmd: |
      {{ gojn_functions }}
      due {{ gojn_service_runs }} "$(command -v journalnode)"
      ! is_running || echo running >&2
  register: gojn_due
  check_mode: false
  changed_when: false

- name: Switch or restart the node
  when: gojn_due.stdout | length > 0
  environment: "{{ gojn_environment }}"
  vars:
    gojn_is_running: "{{ 'running' in gojn_due.stderr_lines }}"
  block:
    - name: Show what is due
      ansible.builtin.debug:
        msg: "{{ gojn_due.stdout }}"
      changed_when: ansible_check_mode
    - name: Check the installed package
      when: gojn_is_running and gojn_service_runs == 'gojn'
      ansible.builtin.command: gojn-switch check
      changed_when: false
    - name: Wait until the NameNodes can spare this node
      when: gojn_is_running
      vars:
        gojn_whom: --self
        gojn_until: until the NameNodes can spare this node
      ansible.builtin.import_tasks: await.yml
    # The superuser asks in place of gojn-switch, whose user may be unable to read the other nodes' state.
    - name: Run what is due
      ansible.builtin.shell:
        cmd: |
          {{ gojn_prepare }}
          ! is_running || journalnode safe-to-restart --self || exit
          case "{{ gojn_due.stdout }}" in
          *to-gojn) gojn-switch to-gojn --accept-outage --no-check ;;
          *to-java) gojn-switch to-java --accept-outage ;;
          *) systemctl reset-failed $node && systemctl restart $node ;;
          esac
      changed_when: true

- name: Restart a backup service that runs the previous binary
  ansible.builtin.shell:
    cmd: |
      {{ gojn_functions }}
      ! is_outdated gojn-backup "$(command -v journalnode)" || { systemctl restart gojn-backup && echo restarted; }
  register: gojn_backup
  changed_when: gojn_backup.stdout | length > 0

- name: Record that this host is done
  ansible.builtin.set_fact:
    gojn_is_done: true
