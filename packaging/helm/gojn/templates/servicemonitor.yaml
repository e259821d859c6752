{{- if .Values.serviceMonitor.enabled -}}
{{- $name := include "gojn.name" . -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (dict) (.Values.serviceMonitor.labels | default dict) (include "gojn.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "gojn.selector" . | nindent 6 }}
      gojn/service: headless
  endpoints:
    - port: {{ include "gojn.scheme" . }}
      scheme: {{ include "gojn.scheme" . }}
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if .Values.tls.enabled }}
      tlsConfig:
        # Prometheus connects to the pod's address. All nodes have the same certificate.
        serverName: {{ $name }}-0.{{ include "gojn.domain" . }}
        ca:
          secret: {name: {{ .Values.tls.secretName | quote }}, key: ca.crt}
      {{- end }}
      # The labels that the alerts and the dashboard expect.
      relabelings:
        - {action: replace, targetLabel: job, replacement: journalnode}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
        - action: replace
          targetLabel: cluster
          replacement: {{ .Values.serviceMonitor.cluster | default (print .Release.Namespace "/" $name) | quote }}
{{- end }}
