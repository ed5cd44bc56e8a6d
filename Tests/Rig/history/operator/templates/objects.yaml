{{- $group := printf "%s.example.com" .Values.trial }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.{{ $group }}}
spec:
  group: {{ $group }}
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties: {size: {type: string, enum: [s, m{{ if .Values.large }}, l{{ end }}]}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: operator}
data: {note: {{ .Values.note | default "none" | quote }}}
