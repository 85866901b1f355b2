{{- $name := include "rollcall.name" . }}
{{- /* With --reuse-values, the values of an older chart have no `service`. */}}
{{- $affinity := (.Values.service).sessionAffinity | default "ClientIP" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ include "rollcall.labels" . }}
spec:
  selector: {{ include "rollcall.labels" . }}
  sessionAffinity: {{ $affinity }}
  {{- if eq $affinity "ClientIP" }}
  sessionAffinityConfig: {clientIP: {timeoutSeconds: 60}}
  {{- end }}
  ports:
    - {name: http, port: 8080, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  labels: {{ include "rollcall.labels" . }}
spec:
  clusterIP: None
  # Nodes become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector: {{ include "rollcall.labels" . }}
  ports:
    - {name: raft, port: 7000, targetPort: raft}
