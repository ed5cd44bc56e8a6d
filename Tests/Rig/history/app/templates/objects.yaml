{{- $name := required "name is required" .Values.name }}
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}}
stringData:
  user: app
  {{- with .Values.token }}
  token: {{ . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ .Values.trial }}-{{ $name }}}
rules: [{apiGroups: [""], resources: [pods], verbs: {{ toJson (.Values.verbs | default (list "get")) }}}]
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}}
spec:
  clusterIP: None
  ports:
    - {name: http, port: 80}
    {{- with .Values.port }}
    - {name: metrics, port: {{ . }}}
    {{- end }}
{{- range $kind := without (list "Deployment" (.Values.database | empty | ternary "" "StatefulSet")) "" }}
---
apiVersion: apps/v1
kind: {{ $kind }}
metadata: {name: {{ $name }}}
spec:
  {{- if and $.Values.recreate (eq $kind "Deployment") }}
  strategy: {type: Recreate}
  {{- end }}
  selector: {matchLabels: {part: {{ $name }}-{{ $kind }}}}
  template:
    metadata:
      labels: {part: {{ $name }}-{{ $kind }}, app: web}
      {{- with $.Values.note }}
      annotations: {note: {{ . }}}
      {{- end }}
    spec:
      {{- with $.Values.account }}
      serviceAccountName: {{ . }}
      {{- end }}
      containers:
        - name: main
          image: none.invalid/none
          env:
            - {name: NAME, value: {{ $name }}}
            {{- range without (list $.Values.variable $.Values.crash) nil }}
            - {name: {{ . }}, value: "1"}
            {{- end }}
          ports:
            - {name: http, containerPort: 80}
            {{- with $.Values.port }}
            - {name: metrics, containerPort: {{ . }}}
            {{- end }}
          {{- with $.Values.cpu }}
          resources: {requests: {cpu: {{ quote . }}}}
          {{- end }}
          {{- with $.Values.probe }}
          livenessProbe: {{ toJson . }}
          {{- end }}
          {{- with $.Values.mount }}
          volumeMounts: [{name: scratch, mountPath: {{ . }}}]
      volumes: [{name: scratch, emptyDir: {}}]
          {{- end }}
{{- end }}
{{- with .Values.settings }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}-{{ . }}}
data: {mode: {{ . }}}
{{- end }}
{{- with .Values.widget }}
---
apiVersion: {{ $.Values.trial }}.example.com/v1
kind: Widget
metadata: {name: {{ $name }}}
spec: {{ toJson . }}
{{- end }}
