{{- $steps := .Release.IsUpgrade | ternary (dict "migrate" "pre-upgrade") (dict "init" "post-install,pre-upgrade") }}
{{- range $step, $events := merge $steps (dict "goodbye" "pre-delete") }}
---
apiVersion: batch/v1
kind: Job
metadata: {name: {{ $.Release.Name }}-{{ $step }}, annotations: {helm.sh/hook: {{ quote $events }}}}
spec:
  template:
    metadata: {labels: {app: {{ $.Values.hook }}}}
    spec:
      restartPolicy: Never
      containers: [{name: main, image: none.invalid/none}]
{{- end }}
{{- if .Values.podHook }}
---
apiVersion: v1
kind: Pod
metadata: {name: {{ .Release.Name }}-twice, labels: {app: hook}, annotations: {helm.sh/hook: "pre-upgrade,post-upgrade"}}
spec:
  restartPolicy: Never
  containers: [{name: main, image: none.invalid/none, args: [{{ .Values.podHook }}]}]
{{- end }}
