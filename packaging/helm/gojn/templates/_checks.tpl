{{/* gojn.check rejects invalid values for which values.schema.json cannot give a helpful error message. */}}
{{- define "gojn.check" -}}
{{- if not (and .Values.image.repository (or .Values.image.tag .Values.image.digest)) -}}
  {{- fail "set image.repository and image.tag: no image is published, build one with 'make docker-image'" -}}
{{- end -}}
{{- range $section, $keys := dict "kerberos" (list "realm" "secretName" "nameNodePrincipal") "tls" (list "secretName") -}}
  {{- $values := get $.Values $section -}}
  {{- range $keys -}}
    {{- if and $values.enabled (not (get $values .)) -}}
      {{- fail (printf "%s.enabled needs %s.%s" $section $section .) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if contains "_HOST" .Values.kerberos.principal -}}
  {{- fail "kerberos.principal cannot have _HOST: a pod's address does not resolve to the name of its Service" -}}
{{- end -}}
{{- include "gojn.checkReplicas" . -}}
{{- include "gojn.checkStrategy" . -}}
{{- end -}}

{{/* The API server adds a rollingUpdate field to a StatefulSet that specifies no strategy, and later rejects that field
in combination with OnDelete. Helm 4 cannot remove the field, so the user must. */}}
{{- define "gojn.checkStrategy" -}}
{{- $name := include "gojn.name" . -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "updateStrategy" dict -}}
{{- if and (eq (include "gojn.updateStrategy" .) "OnDelete") (hasKey $installed "rollingUpdate") -}}
  {{- fail (printf `updateStrategy becomes OnDelete (see docs/kubernetes.md). First run: kubectl -n %s patch statefulset %s -p '{"spec":{"updateStrategy":{"rollingUpdate":null}}}'` .Release.Namespace $name) -}}
{{- end -}}
{{- end -}}

{{/* The manual has steps only for adding two nodes, and other changes could create a majority that lacks edits. The previous size is
read from an annotation, which kubectl scale does not change. */}}
{{- define "gojn.checkReplicas" -}}
{{- $new := int .Values.replicas -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "gojn.name" .) -}}
{{- $old := dig "metadata" "annotations" "gojn/replicas" $new $installed | int -}}
{{- if eq $new (add $old 2) -}}
  {{- if ne (int .Values.growFrom) $old -}}
    {{- fail (printf "replicas is %d: follow 'Add nodes' in docs/kubernetes.md, with growFrom=%d" $old $old) -}}
  {{- end -}}
{{- else if ne $new $old -}}
  {{- fail (printf "replicas cannot go from %d to %d: a quorum only grows, by two nodes at a time" $old $new) -}}
{{- end -}}
{{- end -}}

{{- define "gojn.checkKey" -}}
{{- $fixed := dict
  `dfs\.journalnode\.edits\.dir(\..*)?` "the edits must be on the volume"
  `dfs\.journalnode\.(rpc|https?)-address` "the Services and probes depend on it"
  `dfs\.(namenode\.shared\.edits\.dir.*|nameservices)` "set nameservices and replicas"
  `dfs\.http\.policy` "set tls.enabled"
  `dfs\.journalnode\.kerberos\.principal` "set kerberos.principal"
  `hadoop\.security\.authentication` "set kerberos.enabled"
  `dfs\.client\.https\.need-auth` "the probes have no certificate"
-}}
{{- range $pattern, $reason := $fixed -}}
  {{- if and (regexMatch (print "^" $pattern "$") $.key) (ne $.key "dfs.journalnode.edits.dir.perm") -}}
    {{- fail (printf "%s cannot have %s: %s" $.file $.key $reason) -}}
  {{- end -}}
{{- end -}}
{{- if and (hasSuffix "password" .key) (not (regexMatch `^(\$\{env\.\w+\})?$` .value)) -}}
  {{- fail (printf "%s: %s would be readable in the pod's manifest: write ${env.NAME}, and set NAME in extraEnv" .file .key) -}}
{{- end -}}
{{- end -}}
