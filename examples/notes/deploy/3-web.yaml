# The Service comes first, because a pod gets WEB_SERVICE_HOST only if the Service exists when the pod starts.
apiVersion: v1
kind: Service
metadata: {name: web, namespace: notes}
spec:
  selector: {app: web}
  ports: [{port: 80, targetPort: 8000}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate-1, namespace: notes} # A job runs once, so each release needs a new name.
spec:
  activeDeadlineSeconds: 600
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: migrate
          image: example.com/notes:1
          command: [sh, -c, "until django-admin migrate; do sleep 2; done"]
          envFrom: [{configMapRef: {name: notes}}]
          volumeMounts: [{name: secret, mountPath: /run/secrets/notes}]
      volumes: [{name: secret, secret: {secretName: notes}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: notes}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      topologySpreadConstraints: # Puts the pods on different nodes, if there are enough.
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: web}}
          matchLabelKeys: [pod-template-hash] # Otherwise the old pods count during a release, and the new ones may share a node.
      containers:
        - name: web
          image: example.com/notes:1
          command: [gunicorn, --bind=0.0.0.0:8000, --worker-tmp-dir=/dev/shm, --access-logfile=-, "django.core.wsgi:get_wsgi_application()"]
          envFrom: [{configMapRef: {name: notes}}]
          ports: [{containerPort: 8000}]
          readinessProbe: # Without the header, the probe sends the pod's address as the host, and Django rejects it.
            httpGet: {path: /, port: 8000, httpHeaders: [{name: Host, value: localhost}]}
            periodSeconds: 2
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}} # Requests still arrive until all nodes know that the pod is ending.
          volumeMounts: [{name: secret, mountPath: /run/secrets/notes}]
      volumes: [{name: secret, secret: {secretName: notes}}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web, namespace: notes}
spec: # One pod at a time may be evicted, for example when its node is replaced.
  maxUnavailable: 1
  selector: {matchLabels: {app: web}}
