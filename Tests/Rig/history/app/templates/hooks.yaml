# Only an installation that has got as far as its last hook leaves this.
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ .Values.name }}-installed, annotations: {helm.sh/hook: post-install, helm.sh/hook-weight: "1"}}
{{- with .Values.failingHook }}
---
apiVersion: batch/v1
kind: Job
metadata: {name: {{ $.Values.name }}-hook, annotations: {helm.sh/hook: "{{ . }}-install,{{ . }}-upgrade"}}
spec:
  template:
    metadata: {labels: {app: broken}}
    spec:
      restartPolicy: Never
      containers: [{name: main, image: none.invalid/none}]
{{- end }}
