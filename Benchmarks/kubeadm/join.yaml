apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
discovery:
  bootstrapToken: {apiServerEndpoint: "@API@:6443", token: bench0.0123456789abcdef, unsafeSkipCAVerification: true}
nodeRegistration: {imagePullPolicy: Never}
