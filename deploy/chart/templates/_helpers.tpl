{{/* The name of the objects and of the Raft cluster. The pods' revision label limits its length. */}}
{{- define "rollcall.name" -}}
{{- $name := ternary .Release.Name (print .Release.Name "-rollcall") (contains "rollcall" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
{{- fail (print "choose another release name: " $name " must begin with a letter, and have no dot and at most 52 characters") -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{- define "rollcall.labels" -}}
{app.kubernetes.io/name: rollcall, app.kubernetes.io/instance: {{ quote .Release.Name }}}
{{- end }}

{{- define "rollcall.tokenSecret" -}}
{{ .Values.existingSecrets.token | default (print (include "rollcall.name" .) "-token") }}
{{- end }}

{{/* A value as text. YAML reads `yes` as true, and Helm would print 1000000 as 1e+06. */}}
{{- define "rollcall.text" -}}
{{ if kindIs "bool" . }}{{ ternary "yes" "no" . }}{{ else if kindIs "string" . }}{{ . }}{{ else }}{{ int64 . }}{{ end }}
{{- end }}

{{/* What both containers have. It ends within `env`, so that more variables can follow. */}}
{{- define "rollcall.container" -}}
{{- $repository := required "set image.repository to where you pushed the result of `make image`" .Values.image.repository -}}
image: {{ print $repository ":" (include "rollcall.text" (.Values.image.tag | default .Chart.AppVersion)) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{ toJson .Values.resources }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env:
  - name: ROLLCALL_ID
    valueFrom:
      fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
{{- end }}

{{/* The variables that the chart decides. */}}
{{- define "rollcall.variables" -}}
{{- $name := include "rollcall.name" . -}}
ROLLCALL_CLUSTER: {{ $name }}
ROLLCALL_ADMIN_TOKEN_FILE: /etc/rollcall/admin/token
{{- if gt (int .Values.nodes) 1 }}
{{- $members := list }}
{{- range list 1 2 3 }}
{{- $members = append $members (printf "%d=%s-%d.%s-peers.%s.svc:7000" . $name . $name $.Release.Namespace) }}
{{- end }}
ROLLCALL_MEMBERS: {{ join "," $members }}
ROLLCALL_RAFT: 0.0.0.0:7000
ROLLCALL_PEER_TLS: require
ROLLCALL_PEER_CA: /etc/rollcall/peer/node-$(ROLLCALL_ID)/ca.crt
ROLLCALL_PEER_CERT: /etc/rollcall/peer/node-$(ROLLCALL_ID)/node.crt
ROLLCALL_PEER_KEY: /etc/rollcall/peer/node-$(ROLLCALL_ID)/node.key
{{- end }}
{{- if or .Values.backup.size .Values.backup.existingClaim }}
ROLLCALL_BACKUP_DIR: /backups/{{ $name }}-$(ROLLCALL_ID)
{{- end }}
{{- end }}

{{- define "rollcall.claim" -}}
accessModes: [ReadWriteOnce]
resources:
  requests: {storage: {{ quote .size }}}
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}
