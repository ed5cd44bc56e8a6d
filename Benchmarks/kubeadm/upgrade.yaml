apiVersion: kubeadm.k8s.io/v1beta4
kind: UpgradeConfiguration
apply:
  kubernetesVersion: @NEW@
  forceUpgrade: true
  imagePullPolicy: Never
  # The cluster has no DNS.
  ignorePreflightErrors: [CoreDNSUnsupportedPlugins, CoreDNSMigration]
node: {imagePullPolicy: Never}
