# A site with one replica. Slipway starts its new pod before it ends the old one, so it stays up too.
apiVersion: apps/v1
kind: Deployment
metadata: {name: blog}
spec:
  replicas: 1
  selector: {matchLabels: {app: blog}}
  template:
    metadata: {labels: {app: blog}}
    spec:
      terminationGracePeriodSeconds: 6
      containers:
        - name: blog
          image: slipway.example/web:1
          # Like many real applications, it takes longer to become ready than to stop.
          readinessProbe: {httpGet: {path: /, port: 8080}, initialDelaySeconds: 10, periodSeconds: 1}
          lifecycle: {preStop: {exec: {command: [/bin/busybox, sleep, "5"]}}}
---
apiVersion: v1
kind: Service
metadata: {name: blog}
spec:
  type: NodePort
  selector: {app: blog}
  ports: [{port: 80, targetPort: 8080, nodePort: 30081}]
