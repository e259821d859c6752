---
- name: Run the command on {{ gojn_step.host }}
  environment: "{{ gojn_environment }}"
  ansible.builtin.shell:
    cmd: |
      {{ gojn_prepare }}
      {{ gojn_step.command | replace('hadoop-hdfs-journalnode', gojn_journalnode_unit)
         | replace('hadoop-hdfs-namenode', gojn_namenode_unit) | replace('hadoop-hdfs-zkfc', gojn_zkfc_unit) }}
  register: gojn_result
  # Ansible repeats the command, because a loop on the host would outlive a run that is killed.
  until: gojn_result.rc == 0 or 'repeat' not in gojn_step
  retries: "{{ gojn_wait_minutes | int * 4 }}"
  delay: 10
  changed_when: true
