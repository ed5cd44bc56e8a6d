{{- $name := .Release.Name }}
{{- $old := lookup "v1" "Secret" .Release.Namespace $name }}
{{- if .Values.secret }}
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}}
data:
  {{- if .Values.token }}
  token: {{ randAlphaNum 24 | b64enc }}
  {{- end }}
  {{- if .Values.password }}
  password: {{ .Values.password | b64enc }}
  {{- else if and $old .Values.keepsPassword }}
  password: {{ $old.data.password }}
  {{- else }}
  password: {{ randAlphaNum 24 | b64enc }}
  {{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}}
data:
  greeting: {{ .Values.greeting | quote }}
  hasHerds: {{ .Capabilities.APIVersions.Has "rig.slipway.dev/v1" | quote }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ $name }}}
spec:
  {{- if .Values.recreate }}
  strategy: {type: Recreate}
  {{- end }}
  selector: {matchLabels: {release: {{ $name }}}}
  template:
    metadata: {labels: {release: {{ $name }}, app: {{ .Values.pod }}}}
    spec:
      containers: [{name: main, image: none.invalid/none, env: {{ toJson .Values.env }}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}}
spec:
  replicas: 0
  selector: {matchLabels: {database: {{ $name }}}}
  template:
    metadata: {labels: {database: {{ $name }}}}
    spec:
      containers: [{name: main, image: none.invalid/none}]
  {{- if .Values.size }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: {{ .Values.size }}}}}
  {{- end }}
{{- if .Values.claim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: {{ $name }}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
{{- end }}
{{- with .Values.cart }}
---
apiVersion: {{ $.Release.Namespace }}.example.com/v1
kind: Cart
metadata: {name: {{ $name }}}
spec: {{ toJson . }}
{{- end }}
{{- if and .Values.budget (.Capabilities.APIVersions.Has "policy/v1beta1") }}
---
{apiVersion: policy/v1beta1, kind: PodDisruptionBudget, metadata: {name: {{ $name }}}, spec: {minAvailable: 1}}
{{- end }}
{{- if .Values.certificate }}
{{- $ca := genCAWithKey "shop" 1 (genPrivateKey "ecdsa") }}
---
{apiVersion: v1, kind: Secret, metadata: {name: {{ $name }}-tls}, data: {crt: {{ b64enc $ca.Cert }}, key: {{ b64enc $ca.Key }}}}
{{- end }}
