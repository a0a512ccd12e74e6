// Syncs a file with the library that Flux's kustomize-controller applies and prunes with, and with its options.
//
//	sync PREVIOUS CURRENT
package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
)

const group = "kustomize.toolkit.fluxcd.io"

func must[T any](value T, err error) T {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	return value
}

func read(file string) []*unstructured.Unstructured {
	objects := must(utils.ReadObjects(bytes.NewReader(must(os.ReadFile(file)))))
	return must(objects, normalize.UnstructuredList(objects))
}

func main() {
	ctx, api := context.Background(), must(client.New(config.GetConfigOrDie(), client.Options{}))
	poller := polling.NewStatusPoller(api, api.RESTMapper(), polling.Options{})
	manager := ssa.NewResourceManager(api, poller, ssa.Owner{Field: "kustomize-controller", Group: group})
	current := read(os.Args[2])
	manager.SetOwnerLabels(current, "vault", "flux-system")
	fmt.Println(must(manager.ApplyAllStaged(ctx, current, ssa.DefaultApplyOptions())))

	stale := slices.DeleteFunc(read(os.Args[1]), func(old *unstructured.Unstructured) bool {
		return slices.ContainsFunc(current, func(it *unstructured.Unstructured) bool {
			return utils.FmtUnstructured(it) == utils.FmtUnstructured(old)
		})
	})
	options := ssa.DefaultDeleteOptions()
	options.Inclusions = manager.GetOwnerLabels("vault", "flux-system")
	options.Exclusions = map[string]string{group + "/prune": "disabled", group + "/reconcile": "disabled"}
	fmt.Println(must(manager.DeleteAll(ctx, stale, options)))
}
