# The ingress controller of stand_in.py, on port 80 and 443 of its Service and on the ports 30080 and 30443 of every machine.
apiVersion: v1
kind: Namespace
metadata: {name: ingress}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: ingress, namespace: ingress}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: ingress}
rules:
  - {apiGroups: [""], resources: [services, secrets], verbs: [list]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ingress}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ingress}
subjects: [{kind: ServiceAccount, name: ingress, namespace: ingress}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ingress, namespace: ingress}
spec:
  replicas: 2
  selector: {matchLabels: {app: ingress}}
  template:
    metadata: {labels: {app: ingress}}
    spec:
      serviceAccountName: ingress
      terminationGracePeriodSeconds: 6
      containers:
        - name: ingress
          image: slipway.example/ingress:1
          imagePullPolicy: IfNotPresent
          # Keeps serving until no machine sends it requests any more.
          lifecycle: {preStop: {exec: {command: [python3, -c, "import time; time.sleep(5)"]}}}
          readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 1}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: ingress, namespace: ingress}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: ingress}}}
---
apiVersion: v1
kind: Service
metadata: {name: ingress, namespace: ingress}
spec:
  type: NodePort
  selector: {app: ingress}
  ports:
    - {name: http, port: 80, nodePort: 30080, protocol: TCP}
    - {name: https, port: 443, nodePort: 30443, protocol: TCP}
