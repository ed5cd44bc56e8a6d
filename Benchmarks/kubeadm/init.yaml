apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
# These hosts can't be reached from outside the benchmark.
bootstrapTokens: [{token: bench0.0123456789abcdef}]
timeouts: {controlPlaneComponentHealthCheck: 2m}
nodeRegistration: {imagePullPolicy: Never}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: @OLD@
dns: {disabled: true}
etcd: {local: {imageTag: @ETCD@-0}}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failSwapOn: false
failCgroupV1: false
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
# The test hosts share one kernel, so its settings stay as they are.
conntrack: {maxPerCore: 0, min: 0, tcpCloseWaitTimeout: 0s, tcpEstablishedTimeout: 0s}
