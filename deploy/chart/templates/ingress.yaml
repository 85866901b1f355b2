{{- /* By default, ingress-nginx writes a customer's file to its disk, and refuses a large one. Other controllers ignore these. */}}
{{- $forFiles := dict
  "nginx.ingress.kubernetes.io/proxy-request-buffering" "off"
  "nginx.ingress.kubernetes.io/proxy-body-size" "16m"
  "nginx.ingress.kubernetes.io/proxy-read-timeout" "120" }}
{{- with .Values.ingress }}
{{- if .host }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "rollcall.name" $ }}
  labels: {{ include "rollcall.labels" $ }}
  annotations: {{ toJson (mergeOverwrite $forFiles (.annotations | default dict)) }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tlsSecret }}
  tls:
    - hosts: [{{ quote .host }}]
      secretName: {{ quote .tlsSecret }}
  {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "rollcall.name" $ }}
                port: {name: http}
{{- end }}
{{- end }}
