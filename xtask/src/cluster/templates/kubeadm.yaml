apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: {{address}}, bindPort: {{port}}}
nodeRegistration: {name: fabric, criSocket: "unix:///run/containerd/containerd.sock"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
certificatesDir: {{pki}}
clusterName: vaultyard-test
controlPlaneEndpoint: {{address}}:{{port}}
encryptionAlgorithm: ECDSA-P256
kubernetesVersion: {{version}}
networking: {dnsDomain: cluster.local, serviceSubnet: {{services}}, podSubnet: {{pods}}}
