{{/* A site file of a map. toJson keeps a large number from becoming 1e+06. */}}
{{- define "gojn.xml" -}}
<configuration>
{{- range $key, $value := . }}
  <property>
    <name>{{ html $key }}</name>
    <value>{{ kindIs "string" $value | ternary $value (toJson $value) | html }}</value>
  </property>
{{- end }}
</configuration>
{{ end -}}

{{/* The keys of hdfs-site.xml that NameNodes need, too. */}}
{{- define "gojn.sharedKeys" -}}
{{- $nodes := list -}}
{{- range until (int .Values.replicas) -}}
{{- $nodes = append $nodes (printf "%s-%d.%s:8485" (include "gojn.name" $) . (include "gojn.domain" $)) -}}
{{- end -}}
{{- range .Values.nameservices }}
dfs.namenode.shared.edits.dir.{{ . }}: qjournal://{{ join ";" $nodes }}/{{ . }}
{{- end }}
{{- if .Values.kerberos.enabled }}
dfs.journalnode.kerberos.principal: {{ include "gojn.principal" . | quote }}
{{- end }}
{{- end -}}

{{/* The chart's own keys, by the value that has the user's. A node goes by the name of its Service, whose address it
cannot listen on; for the same reason _HOST would be wrong in the HTTP principal. The edits are below the root of the
volume, which belongs to root and may have lost+found. */}}
{{- define "gojn.keys" -}}
{{- $host := print "${env.POD_NAME}." (include "gojn.domain" .) -}}
{{- $kerberos := .Values.kerberos -}}
hdfsSite:
  {{- include "gojn.sharedKeys" . | indent 2 }}
  dfs.nameservices: {{ join "," .Values.nameservices | quote }}
  dfs.journalnode.edits.dir: /data/journal
  dfs.journalnode.rpc-address: {{ $host }}:8485
  dfs.journalnode.rpc-bind-host: 0.0.0.0
  dfs.journalnode.enable.sync: true
  dfs.http.policy: {{ include "gojn.scheme" . | upper }}_ONLY
  gojn.compat.release: {{ .Values.hadoopRelease | quote }}
{{- if $kerberos.enabled }}
  dfs.journalnode.keytab.file: /etc/hadoop/kerberos/keytab
  dfs.journalnode.kerberos.internal.spnego.principal: {{ print "HTTP/" $host "@" $kerberos.realm | quote }}
  dfs.namenode.kerberos.principal: {{ $kerberos.nameNodePrincipal | quote }}
  gojn.getjournal.needs-ticket: true
coreSite:
  hadoop.security.authentication: kerberos
  hadoop.security.authorization: true
  hadoop.rpc.protection: {{ $kerberos.protection }}
{{- end }}
{{- if .Values.tls.enabled }}
{{- if not (hasKey .Values.sslServer "ssl.server.keystore.location") }}
sslServer:
  ssl.server.keystore.type: pem
  ssl.server.keystore.location: /etc/hadoop/tls/tls.crt
  ssl.server.keystore.keylocation: /etc/hadoop/tls/tls.key
{{- end }}
{{- if not (hasKey .Values.sslClient "ssl.client.truststore.location") }}
sslClient:
  ssl.client.truststore.type: pem
  ssl.client.truststore.location: /etc/hadoop/tls/ca.crt
{{- end }}
{{- end }}
{{- end -}}

{{/* The text of each site file by its name, as JSON. */}}
{{- define "gojn.files" -}}
{{- $own := include "gojn.keys" . | fromYaml -}}
{{- $files := dict -}}
{{- range $file := list "coreSite" "hdfsSite" "hadoopPolicy" "sslServer" "sslClient" -}}
  {{- $keys := get $own $file | default dict -}}
  {{- range $key, $value := get $.Values $file | default dict -}}
    {{- include "gojn.checkKey" (dict "file" $file "key" $key "value" (toString $value)) -}}
    {{- $_ := set $keys $key $value -}}
  {{- end -}}
  {{- if $keys -}}
    {{- $_ := set $files (print (kebabcase $file) ".xml") (include "gojn.xml" $keys) -}}
  {{- end -}}
{{- end -}}
{{- toJson $files -}}
{{- end -}}
