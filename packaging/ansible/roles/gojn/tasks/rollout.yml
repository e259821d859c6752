---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - gojn_service_runs in ['gojn', 'java']
      - gojn_package is match('(.*[.](deb|rpm))?$')
      - gojn_journalnode_unit == 'hadoop-hdfs-journalnode'
    fail_msg: >-
      gojn_service_runs must be gojn or java, and gojn_package a deb or an rpm. Only a service named
      hadoop-hdfs-journalnode can be switched: see install.md
    quiet: true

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

- name: Give gojn's service the configuration directory
  when: gojn_journalnode_conf_dir != '/etc/hadoop/conf'
  ansible.builtin.lineinfile:
    path: /etc/default/hadoop-hdfs-journalnode
    regexp: ^HADOOP_CONF_DIR=
    line: HADOOP_CONF_DIR={{ gojn_journalnode_conf_dir }}
    create: true
    mode: "0644"

# The state is read from the service and not from the tasks above, so that a run completes what a killed run has begun.
- name: Find out what the service runs
  ansible.builtin.shell: |
    pid=$(systemctl show -p MainPID hadoop-hdfs-journalnode) && pid=${pid#*=} || exit
    start=$(systemctl show -p ExecStart hadoop-hdfs-journalnode) || exit
    case $start in *'/journalnode run '*) runs=gojn ;; *) runs=java ;; esac
    if [ -e /etc/gojn/switching ] || [ $runs != {{ gojn_service_runs }} ]; then
      echo gojn-switch to-{{ gojn_service_runs }}
    elif [ $runs = gojn ] && [ "$pid" != 0 ] && ! cmp -s "/proc/$pid/exe" "$(command -v journalnode)"; then
      echo systemctl restart hadoop-hdfs-journalnode
    fi
    [ "$pid" = 0 ] || echo running >&2
  register: gojn_due
  check_mode: false
  changed_when: false

- name: Switch or restart the node
  when: gojn_due.stdout | length > 0
  environment: "{{ gojn_node_environment }}"
  block:
    - name: Show what is due
      ansible.builtin.debug:
        msg: "{{ gojn_due.stdout }}"
      changed_when: ansible_check_mode
    - name: Wait until the NameNodes can spare this node
      when: gojn_was_running and not ansible_check_mode
      ansible.builtin.shell: "{{ gojn_login }} {{ gojn_await_quorum }} --self" # noqa: command-instead-of-shell
      register: gojn_safe
      until: gojn_safe.rc != 1
      retries: "{{ gojn_await_retries }}"
      delay: 1
      changed_when: false
    - name: Ask again, without waiting
      when: gojn_was_running
      ansible.builtin.shell: "{{ gojn_login }} journalnode safe-to-restart --self" # noqa: command-instead-of-shell
      changed_when: false
    - name: Run what is due
      ansible.builtin.shell: "{{ gojn_login }} {{ gojn_due.stdout }}" # noqa: command-instead-of-shell
      changed_when: true
