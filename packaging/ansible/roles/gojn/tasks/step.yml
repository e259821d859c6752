---
- name: Run one step on its host
  vars:
    gojn_daemon_host: "{{ gojn_step.host }}"
    gojn_conf_dir: "{{ gojn_namenode_conf_dir if gojn_step.role == 'namenode' else gojn_journalnode_conf_dir }}"
  block:
    - name: Check that the inventory has the host
      when: inventory_hostname in gojn_guide_hosts and gojn_daemon_hosts | length != 1
      ansible.builtin.fail:
        msg: The inventory has no single host for {{ gojn_step.host }}. Add it, or name it in gojn_inventory_names.

    - name: Write the list on {{ gojn_step.host }}
      when: inventory_hostname in gojn_daemon_hosts and 'set' in gojn_step
      vars:
        gojn_role: "{{ gojn_step.role }}"
        gojn_properties: "{{ gojn_step.set }}"
      ansible.builtin.include_tasks: "{{ gojn_write_list }}"

    - name: Run the command on {{ gojn_step.host }}
      when: inventory_hostname in gojn_daemon_hosts and 'command' in gojn_step
      environment: "{{ gojn_environment | combine({'HADOOP_CONF_DIR': gojn_conf_dir}) }}"
      ansible.builtin.shell: | # noqa: command-instead-of-shell
        {{ gojn_login }}
        {{ gojn_step.command | replace('hadoop-hdfs-journalnode', gojn_journalnode_unit)
           | replace('hadoop-hdfs-namenode', gojn_namenode_unit) | replace('hadoop-hdfs-zkfc', gojn_zkfc_unit) }}
      register: gojn_result
      until: gojn_result.rc == 0 or 'repeat' not in gojn_step
      retries: "{{ gojn_wait_minutes | int * 12 }}"
      delay: 3
      changed_when: true
