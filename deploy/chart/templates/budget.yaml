{{- if gt (int .Values.nodes) 1 }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "rollcall.name" . }}
  labels: {{ include "rollcall.labels" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "rollcall.labels" . }}
{{- end }}
