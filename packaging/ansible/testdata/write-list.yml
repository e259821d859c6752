---
# A site's task file for change-nodes.yml. It edits the value in place; a real site would render its template.
- name: Set the keys in hdfs-site.xml
  ansible.builtin.replace:
    path: "{{ gojn_conf_dir }}/hdfs-site.xml"
    regexp: (<name>{{ item.key | regex_escape }}</name>\s*<value>)[^<]*
    replace: \g<1>{{ item.value }}
  loop: "{{ gojn_properties | dict2items }}"
