package remedy

import (
	"regexp"
	"slices"

	"gojn/internal/admin/diagnose"
	"gojn/internal/fault"
)

// This file has the advice for nodes in Kubernetes pods, which have no systemd, no shell and none of a host's tools.

var (
	// podHost matches the DNS name of a StatefulSet's pod, or of a Service that is named after it. The groups are the pod, the
	// namespace and the cluster's domain.
	podHost  = regexp.MustCompile(`^([a-z0-9-]+-\d+)\.(?:[a-z0-9-]+\.)?([a-z0-9-]+)\.svc(?:\.(.*?))?\.?$`)
	hostTool = regexp.MustCompile(`^(systemctl|df|dmesg) `)
)

// podOf returns the pod in which the node runs, and its namespace. Outside a pod, only Kubernetes's default domain is recognized.
func (a adviser) podOf(n diagnose.Node) (pod, namespace string) {
	m := podHost.FindStringSubmatch(n.Peer.Host)
	if m == nil || !a.InPod && m[3] != "" && m[3] != "cluster.local" {
		return "", ""
	}
	return m[1], m[2]
}

func (a adviser) isPod(n diagnose.Node) bool {
	pod, _ := a.podOf(n)
	return pod != ""
}

// describePods replaces a remedy that needs a host's tools by a look at each pod. It also returns the nodes that keep the remedy.
func (a adviser) describePods(nodes []diagnose.Node, remedy nodeRemedy) (steps []Step, others []diagnose.Node) {
	for _, n := range nodes {
		pod, namespace := a.podOf(n)
		if pod == "" || !hostTool.MatchString(remedy("").Command) {
			others = append(others, n)
			continue
		}
		note := "it shows the pod's state, host and volume claim. If the volume or the host is lost, see " + string(LostVolume)
		if slices.Contains([]fault.Kind{fault.DiskFull, fault.NoReserve}, n.WorstFault().Kind) {
			note = "enlarge the volume claim that it shows, but do not delete edits"
		}
		steps = append(steps, Step{On: "a machine with kubectl", Command: "kubectl -n " + namespace + " describe pod " + pod, Note: note})
	}
	return steps, others
}

// askToStopPod is the advice for a remedy that needs the node to be stopped. No single command stops a pod and keeps its volume mounted.
func (a adviser) askToStopPod(n diagnose.Node, remedy nodeRemedy) Advice {
	pod, _ := a.podOf(n)
	r := remedy(a.dirOn(n))
	if r.Note != "" {
		r.Note = " (" + r.Note + ")"
	}
	return ask(StoppedPod, "The node in the pod %s must be stopped for '%s'%s. May it be stopped now?", pod, r.Command, r.Note)
}
