// Enforces NetworkPolicies on one node of the test cluster. Every verdict is that of kube-network-policies, which kind uses too.
// Its own program runs only in a pod, and on kernels with nftables' queue; this one takes a kubeconfig, and queues by iptables.
// On other kernels the library logs once that it cannot write its own rules.
package main

import (
	"context"
	"flag"
	"log"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"

	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/kube-network-policies/pkg/networkpolicy"
)

const queue = 100

// The library writes its rules again whenever a pod of its node changes, and packets that wait for a verdict are lost by that:
// a RADIUS login, which is sent once, then fails. Verdicts do not depend on the node, so it is told of one without pods.
const node = "none"

func main() {
	kubeconfig := flag.String("kubeconfig", "", "how the API server is reached")
	flag.Parse()
	if err := run(*kubeconfig); err != nil {
		log.Fatal(err)
	}
}

func run(kubeconfig string) error {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	client := kubernetes.NewForConfigOrDie(config)
	seen := informers.NewSharedInformerFactory(client, 0)
	core := seen.Core().V1()
	controller, err := networkpolicy.NewController(client, seen.Networking().V1().NetworkPolicies(), core.Namespaces(), core.Pods(),
		nil, nil, nil, nil, networkpolicy.Config{QueueID: queue, NodeName: node})
	if err != nil {
		return err
	}
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if err := rule("--append"); err != nil {
		return err
	}
	defer rule("--delete")
	seen.Start(running.Done())
	return controller.Run(running)
}

// The first packet of each connection from or to a pod, after kube-proxy has chosen its endpoint. The node itself reaches its pods.
func rule(action string) error {
	iptables := exec.Command("iptables", "--wait", "--table", "mangle", action, "FORWARD", "--match", "conntrack", "--ctstate", "NEW",
		"--jump", "NFQUEUE", "--queue-num", strconv.Itoa(queue), "--queue-bypass")
	iptables.Stderr = log.Writer()
	return iptables.Run()
}
