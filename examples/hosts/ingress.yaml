# Traefik as the ingress controller, on the ports 80 and 443 of every host that runs workloads.
#
# The pods use the hosts' own network. They therefore see each client's address, serve IPv6 too, and need no forwarding rules that a
# reload of a host's firewall would remove.
apiVersion: v1
kind: Namespace
metadata: {name: ingress, labels: {pod-security.kubernetes.io/enforce: privileged}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: traefik, namespace: ingress}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: ingress-traefik}
rules:
  - {apiGroups: [""], resources: [services, secrets, nodes, namespaces], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: [get, list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ingress-traefik}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ingress-traefik}
subjects: [{kind: ServiceAccount, name: traefik, namespace: ingress}]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: traefik, annotations: {ingressclass.kubernetes.io/is-default-class: "true"}}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: traefik, namespace: ingress}
spec:
  selector: {matchLabels: {app: traefik}}
  template:
    metadata: {labels: {app: traefik}}
    spec:
      serviceAccountName: traefik
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      priorityClassName: system-cluster-critical
      containers:
        - name: traefik
          image: docker.io/library/traefik:v3.7.1
          args:
            - --global.checkNewVersion=false
            - --global.sendAnonymousUsage=false
            - --entryPoints.web.address=:80
            - --entryPoints.websecure.address=:443
            - --entryPoints.websecure.http.tls=true
            - --entryPoints.web.asDefault=true
            - --entryPoints.websecure.asDefault=true
            # Only kubelet needs the health check.
            - --entryPoints.traefik.address=127.0.0.1:8082
            - --ping
            - --providers.kubernetesIngress
            # Each Ingress shows this as its address, which tools such as Argo CD wait for. Replace it with a name of your hosts.
            - --providers.kubernetesIngress.ingressEndpoint.hostname=ingress.invalid
          ports: [{name: http, containerPort: 80}, {name: https, containerPort: 443}]
          readinessProbe: {httpGet: {host: 127.0.0.1, path: /ping, port: 8082}, periodSeconds: 2}
          resources: {requests: {cpu: 50m, memory: 64Mi}}
          # Root only for the two ports: Kubernetes gives other users no capabilities.
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}
            seccompProfile: {type: RuntimeDefault}
