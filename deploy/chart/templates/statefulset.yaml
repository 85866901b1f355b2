{{- $name := include "rollcall.name" . }}
{{- $several := gt (int .Values.nodes) 1 }}
{{- /* After --reuse-values, the values that an earlier release lacks have no defaults. */}}
{{- $settle := ternary .Values.settleSeconds 35 (hasKey .Values "settleSeconds") | int }}
{{- if or .Values.maintenance (not $several) }}{{ $settle = 0 }}{{ end }}
{{- $files := .Values.files | default dict }}
{{- $variables := include "rollcall.variables" . | fromYaml }}
{{- with $files.readers }}
{{- $_ := include "rollcall.text" . | set $variables "ROLLCALL_FILE_READERS" }}
{{- end }}
{{- range $key, $value := .Values.settings }}
{{- if or (hasKey $variables $key) (has $key (list "ROLLCALL_ID" "ROLLCALL_ADMIN_TOKEN" "ROLLCALL_TOKENS" "ROLLCALL_HTTP" "ROLLCALL_HTTPS")) }}
{{- fail (print "remove settings." $key ": the chart sets it") }}
{{- end }}
{{- /* Kubernetes would expand $(NAME) and $$. */}}
{{- $_ := include "rollcall.text" $value | replace "$" "$$" | set $variables $key }}
{{- end }}
{{- with .Values.ingress.host }}
{{- $_ := merge $variables (dict "ROLLCALL_PUBLIC_URL" (print "https://" .)) }}
{{- end }}
{{- if and .Values.backup.size .Values.backup.existingClaim }}
{{- fail "set only one of backup.size and backup.existingClaim" }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ include "rollcall.labels" . }}
spec:
  serviceName: {{ $name }}-peers
  replicas: {{ .Values.nodes }}
  ordinals: {start: 1}
  # No node is ready without a majority. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # A new pod is ready once the leader has found it, but the third node may still have its old address.
  minReadySeconds: {{ $settle }}
  selector:
    matchLabels: {{ include "rollcall.labels" . }}
  template:
    metadata:
      labels: {{ include "rollcall.labels" . }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "rollcall.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ add $settle 30 }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ include "rollcall.labels" . }}
      {{- end }}
      {{- if $several }}
      # Helm cannot write the URI that names a node into a certificate. Only this container sees the authority's key.
      initContainers:
        - name: certificate
          args: [issue, /etc/rollcall/authority, /etc/rollcall/peer]
          {{- include "rollcall.container" . | nindent 10 }}
          volumeMounts:
            - {name: authority, mountPath: /etc/rollcall/authority, readOnly: true}
            - {name: peer, mountPath: /etc/rollcall/peer}
      {{- end }}
      containers:
        - name: rollcall
          {{- include "rollcall.container" . | nindent 10 }}
            {{- range $key, $value := $variables }}
            - {name: {{ quote $key }}, value: {{ quote $value }}}
            {{- end }}
          {{- with .Values.existingSecrets.settings }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            - {name: raft, containerPort: 7000}
          {{- if .Values.maintenance }}
          # Without a probe the pod counts as ready, so the update goes on to the next one.
          args: [bash, -c, 'trap "exit 0" TERM; sleep infinity & wait']
          {{- else }}
          args: [serve]
          # A start may take an hour. /readyz would restart nodes that only wait for a majority.
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 3
            timeoutSeconds: 6
            failureThreshold: 1200
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 3
            timeoutSeconds: 6
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 6
            failureThreshold: 6
          # The pod serves on until the Service has dropped it, and the other two have found each other: evictions
          # ignore minReadySeconds, and with `Parallel` so do older controllers.
          lifecycle:
            preStop:
              exec: {command: [sleep, {{ max 3 $settle | quote }}]}
          {{- end }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: file-buffer, mountPath: /dev/shm}
            - {name: token, mountPath: /etc/rollcall/admin, readOnly: true}
            {{- if $several }}
            - {name: peer, mountPath: /etc/rollcall/peer, readOnly: true}
            {{- end }}
            {{- if .Values.existingSecrets.files }}
            - {name: files, mountPath: /etc/rollcall/files, readOnly: true}
            {{- end }}
            {{- if .Values.existingSecrets.google }}
            - {name: google, mountPath: /etc/rollcall/google, readOnly: true}
            {{- end }}
            {{- if or .Values.backup.size .Values.backup.existingClaim }}
            - {name: backups, mountPath: /backups}
            {{- end }}
      volumes:
        - name: file-buffer
          emptyDir: {medium: Memory, sizeLimit: {{ $files.buffer | default "256Mi" | quote }}}
        - name: token
          secret: {secretName: {{ include "rollcall.tokenSecret" . | quote }}, defaultMode: 0440}
        {{- if $several }}
        - name: authority
          secret: {secretName: {{ include "rollcall.authoritySecret" . | quote }}, defaultMode: 0440}
        - name: peer
          emptyDir: {medium: Memory}
        {{- end }}
        {{- with .Values.existingSecrets.files }}
        - name: files
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.existingSecrets.google }}
        - name: google
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.backup.existingClaim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        {{- include "rollcall.claim" .Values.storage | nindent 8 }}
    {{- if .Values.backup.size }}
    - metadata: {name: backups}
      spec:
        {{- include "rollcall.claim" .Values.backup | nindent 8 }}
    {{- end }}
