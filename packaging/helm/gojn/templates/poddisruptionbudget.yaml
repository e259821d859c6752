apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "gojn.metadata" . | nindent 2 }}
spec:
  # One, also of five: hooks that ask at the same time do not know of each other.
  maxUnavailable: 1
  # A pod that is not ready receives no edits, and must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "gojn.selector" . | nindent 6 }}
