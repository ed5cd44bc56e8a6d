# Traefik as the ingress controller, on the ports 30080 and 30443 of every machine. scripts/prepare/ingress makes its image.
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
  - {apiGroups: [""], resources: [services, secrets, nodes, namespaces], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: [get, list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ingress}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ingress}
subjects: [{kind: ServiceAccount, name: ingress, namespace: ingress}]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: traefik, annotations: {ingressclass.kubernetes.io/is-default-class: "true"}}
spec: {controller: traefik.io/ingress-controller}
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
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: ingress}}}
      containers:
        - name: traefik
          image: slipway.example/ingress:1
          imagePullPolicy: IfNotPresent
          args:
            # Neither may contact the internet.
            - --global.checkNewVersion=false
            - --global.sendAnonymousUsage=false
            - --entryPoints.web.address=:8000
            # Keeps serving until no machine sends it requests any more.
            - --entryPoints.web.transport.lifeCycle.requestAcceptGraceTimeout=5s
            - --entryPoints.websecure.address=:8443
            - --entryPoints.websecure.http.tls=true
            - --entryPoints.traefik.address=:8080
            - --ping
            - --providers.kubernetesIngress
          # /ping answers before Traefik has read the ingresses, and until then every page is a 404.
          readinessProbe: {httpGet: {path: /ping, port: 8080}, periodSeconds: 1, initialDelaySeconds: 8}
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
    - {name: http, port: 80, targetPort: 8000, nodePort: 30080, protocol: TCP}
    - {name: https, port: 443, targetPort: 8443, nodePort: 30443, protocol: TCP}
