{{- define "gojn.ports" -}}
# A node becomes ready only after the NameNode has reached it, and serves while its hook waits.
publishNotReadyAddresses: true
ports:
  - {name: rpc, port: 8485}
  - {name: http, port: 8480}
  - {name: https, port: 8481}
{{- end -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "gojn.metadata" . | nindent 2 }}
    gojn/service: headless
spec:
  clusterIP: None
  selector:
    {{- include "gojn.selector" . | nindent 4 }}
  {{- include "gojn.ports" . | nindent 2 }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" (include "gojn.name" $) . }}
---
# An address that outlasts the pod: older NameNodes keep trying the first one that they saw (HADOOP-18365).
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "gojn.labels" $ | nindent 4 }}
spec:
  selector:
    {{- include "gojn.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  {{- include "gojn.ports" $ | nindent 2 }}
{{- end }}
