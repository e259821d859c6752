apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "gojn.metadata" . | nindent 2 }}
spec:
  # One, also of five: hooks that ask at the same time do not know of each other.
  maxUnavailable: 1
  # A pod that is not ready may still be needed, as by another journal. It goes only while all others are ready.
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      {{- include "gojn.selector" . | nindent 6 }}
