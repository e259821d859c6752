package test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"gojn/compat-tests/hadoop"
)

// A cluster simulates Kubernetes. It makes progress only during calls to its until method, on the test's goroutine.
type cluster struct {
	t       *testing.T
	site    *hadoop.Site
	network *network
	writer  *writer

	*objects
	secrets map[string]map[string]string
	claims  map[string]string // maps a claim to its volume; "" is the claim's original volume
	pods    map[string]*pod
	pending string // the name of a pod that cannot be scheduled
	control func() // creates and deletes pods

	unready      bool // makes all readiness probes fail
	unreadyFirst bool // makes a rollout delete all unready pods first, as Kubernetes 1.37 does
}

func newCluster(t *testing.T, install *hadoop.Installation) *cluster {
	syscall.Umask(0o022)
	c := &cluster{t: t, site: must(hadoop.NewSite(scratch, install))(t), network: newNetwork(t), objects: &objects{},
		secrets: map[string]map[string]string{}, claims: map[string]string{}, pods: map[string]*pod{}}
	c.control = c.reconcileStatefulSet
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(strings.Join(c.site.Logs(12), "\n"))
			t.Log(hadoop.KeepLogs(t.Name(), c.site.Dir))
		}
		c.site.Close()
	})
	return c
}

// until runs the cluster until done returns true. It fails the test on a timeout or if the writer fails first.
func (c *cluster) until(what string, done func() bool) {
	c.t.Helper()
	for deadline := time.Now().Add(3 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		for _, p := range c.pods {
			p.step()
		}
		c.control()
		c.network.route(c.services, c.pods)
		c.writer.rollIfStalled(c.all(func(p *pod) bool { return p.started && !p.stopping }))
		lost := c.writer.writeErr()
		if done() {
			return
		}
		if lost != nil || time.Now().After(deadline) {
			c.t.Fatalf("waiting until %s; the writer's error: %v", what, lost)
		}
	}
}

func (c *cluster) all(is func(*pod) bool) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Values(c.pods)), func(p *pod) bool { return !is(p) })
}

// apply installs or upgrades to o, and waits for the rollout to finish.
func (c *cluster) apply(o *objects) {
	c.t.Helper()
	c.objects = o
	c.until("all pods are new and ready", c.rolledOut)
}

func (c *cluster) rolledOut() bool {
	return len(c.pods) == int(*c.set.Spec.Replicas) && c.all(func(p *pod) bool { return p.available() && c.isUpToDate(p) })
}

func (c *cluster) isUpToDate(p *pod) bool {
	want := podOf(&c.set, 0)
	return maps.Equal(p.Annotations, want.Annotations) && reflect.DeepEqual(p.Spec.Containers, want.Spec.Containers)
}

// reconcileStatefulSet simulates the StatefulSet controller, which creates pods in ascending order and replaces them in
// descending order.
func (c *cluster) reconcileStatefulSet() {
	if c.set.Name == "" {
		return
	}
	var pods []*pod
	for i := range int(*c.set.Spec.Replicas) {
		want := podOf(&c.set, i)
		if want.Name == c.pending {
			continue
		}
		if c.pods[want.Name] == nil {
			c.start(want)
		}
		pods = append(pods, c.pods[want.Name])
		if c.set.Spec.PodManagementPolicy != appsv1.ParallelPodManagement && !c.pods[want.Name].available() {
			return
		}
	}
	if c.set.Spec.UpdateStrategy.Type == appsv1.OnDeleteStatefulSetStrategyType {
		return
	}
	if c.unreadyFirst && !c.all((*pod).available) { // see updateStatefulSetAfterInvariantEstablished in Kubernetes
		for _, p := range pods {
			if !p.available() && !c.isUpToDate(p) {
				p.delete()
			}
		}
		return
	}
	for _, p := range slices.Backward(pods) {
		if !c.isUpToDate(p) {
			p.delete()
		}
		if !p.available() {
			return
		}
	}
}

func podOf(set *appsv1.StatefulSet, ordinal int) *corev1.Pod {
	from := set.Spec.Template.DeepCopy()
	p := &corev1.Pod{ObjectMeta: from.ObjectMeta, Spec: from.Spec}
	p.Name, p.Spec.Subdomain = fmt.Sprint(set.Name, "-", ordinal), set.Spec.ServiceName
	p.Labels[appsv1.StatefulSetPodNameLabel] = p.Name
	for _, claim := range set.Spec.VolumeClaimTemplates {
		p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{Name: claim.Name,
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name + "-" + p.Name}})
	}
	return p
}

// wait runs the cluster until p exits, and returns p's output.
func (c *cluster) wait(p *hadoop.Process) (string, error) {
	c.t.Helper()
	c.until(p.Name+" has ended", func() bool { return !p.Running() })
	return p.Result(c.t.Context())
}

// command runs a journalnode subcommand in the named pod.
func (c *cluster) command(pod string, args ...string) (string, error) {
	c.t.Helper()
	return c.wait(c.pods[pod].exec(args[0], append([]string{"/journalnode"}, args...)))
}
