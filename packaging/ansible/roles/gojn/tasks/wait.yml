---
- name: Show the reason
  ansible.builtin.debug:
    msg: "{{ gojn_advice.reason }}"

- name: Ask until there is something to do, or the answer has been a question five times
  environment: "{{ gojn_environment }}"
  ansible.builtin.shell: # noqa: risky-shell-pipe
    cmd: |
      {{ gojn_prepare }}
      end=$(($(date +%s) + {{ gojn_wait_minutes | int * 60 }})) questions=0
      while sleep 3; answer=$({{ gojn_ask }}); code=$?; [ $code = 1 ] && echo "$answer" | grep -q '"next": *\[\]'; do
        case $answer in *'"question":'*) questions=$((questions + 1)) ;; esac
        [ $questions -lt 5 ] && [ "$(date +%s)" -lt $end ] || break
      done
      printf %s "$answer"
      exit $code
  register: gojn_answer
  changed_when: false
  failed_when: gojn_answer.rc not in [0, 1]
