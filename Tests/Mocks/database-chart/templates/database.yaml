{{- $old := lookup "v1" "Secret" .Release.Namespace "db" }}
apiVersion: v1
kind: Secret
metadata: {name: db}
data:
  password: {{ $old.data | default dict | dig "password" (randAlphaNum 24 | b64enc) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: db}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {selector: {app: db}, ports: [{port: 5432}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
        - name: postgres
          image: postgres:17
          env:
            - {name: POSTGRES_USER, value: notes}
            - {name: POSTGRES_PASSWORD_FILE, value: /run/secrets/db/password}
            - {name: PGDATA, value: /data/17}
            # psql reports this as its application's name.
            - {name: PGAPPNAME, value: {{ .Values.version }}}
            {{- if .Values.broken }}
            - {name: MISSING, valueFrom: {secretKeyRef: {name: missing, key: missing}}}
            {{- end }}
          readinessProbe: {exec: {command: [pg_isready, --host=127.0.0.1, --username=notes]}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}, {name: secret, mountPath: /run/secrets/db}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: db}}, {name: secret, secret: {secretName: db}}]
{{- if and .Release.IsUpgrade (not .Values.broken) }}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, annotations: {helm.sh/hook: post-upgrade}}
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: migrate
          image: postgres:17
          command:
            - /usr/lib/postgresql/15/bin/psql
            - --host=$(DB_SERVICE_HOST)
            - --username=notes
            - --command=CREATE TABLE IF NOT EXISTS migrations (version text); INSERT INTO migrations VALUES ('{{ .Values.version }}')
          env: [{name: PGPASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}]
{{- end }}
