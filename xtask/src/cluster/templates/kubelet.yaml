apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: false}, webhook: {enabled: true}, x509: {clientCAFile: {{pki}}/ca.crt}}
authorization: {mode: Webhook}
cgroupDriver: cgroupfs
cgroupRoot: /{{namespace}}
clusterDNS: [{{dns}}]
clusterDomain: cluster.local
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
# Both are as the machine has them.
failCgroupV1: false
failSwapOn: false
# Without CAP_SYS_RESOURCE nobody may lower it.
oomScoreAdj: 0
# The defaults are shares of the disk: other work on the machine would evict every pod.
evictionHard: {memory.available: 100Mi, nodefs.available: 1Gi, imagefs.available: 1Gi, nodefs.inodesFree: 1%, imagefs.inodesFree: 1%}
imageGCHighThresholdPercent: 100
imageGCLowThresholdPercent: 99
resolvConf: {{folder}}/resolv.conf
nodeStatusUpdateFrequency: 5s
# By default a container that ended some times is away for up to five minutes; tests end many.
crashLoopBackOff: {maxContainerRestartPeriod: 1s}
# The setting above requires this gate, which is off by default before Kubernetes 1.35.
featureGates: {KubeletCrashLoopBackOffMax: true}
# By default a Secret or ConfigMap that changes comes to the pods that read it after a minute or more.
syncFrequency: 10s
