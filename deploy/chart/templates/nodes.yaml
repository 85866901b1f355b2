# The API server refuses another number here, whatever has rendered the chart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "rollcall.name" . }}-nodes
  labels: {{ include "rollcall.labels" . }}
immutable: true
data:
  nodes: {{ quote .Values.nodes }}
