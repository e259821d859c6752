package test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/labels"
)

func selects(selector, of map[string]string) bool {
	return len(selector) > 0 && labels.SelectorFromSet(selector).Matches(labels.Set(of))
}

func checkAll(t *testing.T, rules map[string]bool) {
	t.Helper()
	for rule, ok := range rules {
		if !ok {
			t.Errorf("not true: %s", rule)
		}
	}
}

// TestDefaults: with default values, the rendered objects protect the quorum and do not select the pods of another Helm
// release.
func TestDefaults(t *testing.T) {
	t.Parallel()
	o, other := render(t), decode(t, must(template(t, strings.Repeat("n", 47)))(t))
	own := func(selector map[string]string) bool {
		return selects(selector, o.set.Spec.Template.Labels) && !selects(selector, other.set.Spec.Template.Labels)
	}
	pod, hook, budget := o.set.Spec.Template.Spec, o.container().Lifecycle.PreStop.Exec.Command, o.budget.Spec
	wait := must(time.ParseDuration(hook[len(hook)-1]))(t)
	apart, headless := pod.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0], o.services[0]
	checkAll(t, map[string]bool{
		"pods start together":             o.set.Spec.PodManagementPolicy == appsv1.ParallelPodManagement,
		"the grace period covers a wait":  *pod.TerminationGracePeriodSeconds > int64(wait.Seconds())+45,
		"ready means in the quorum":       o.container().ReadinessProbe.HTTPGet.Path == "/in-quorum",
		"a bad disk restarts no node":     o.container().LivenessProbe.HTTPGet.Path == "/livez",
		"one pod is evicted at a time":    budget.MaxUnavailable.String() == "1" && own(budget.Selector.MatchLabels),
		"also one that is not ready":      *budget.UnhealthyPodEvictionPolicy == policyv1.IfHealthyBudget,
		"pods do not share a machine":     apart.TopologyKey == corev1.LabelHostname && own(apart.LabelSelector.MatchLabels),
		"the set's Service is headless":   headless.Name == o.set.Spec.ServiceName && headless.Spec.ClusterIP == corev1.ClusterIPNone,
		"it has pods that are not ready":  headless.Spec.PublishNotReadyAddresses && own(headless.Spec.Selector),
		"claims are of the default class": o.set.Spec.VolumeClaimTemplates[0].Spec.StorageClassName == nil,
		"no operator is needed":           o.monitor == nil,
	})
}

// TestUpdateStrategy: the default is RollingUpdate only on Kubernetes versions that replace one pod at a time, and the
// user can override it.
func TestUpdateStrategy(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ kubernetes, values, want string }{
		{"1.36.8", "", "RollingUpdate"}, {"1.37.0-eks-1", "", "OnDelete"}, {"1.38.1", "updateStrategy: null", "OnDelete"},
		{"1.36.8", "updateStrategy: OnDelete", "OnDelete"}, {"1.37.0", "updateStrategy: RollingUpdate", "RollingUpdate"},
	} {
		if got := renderFor(t, c.kubernetes, c.values).set.Spec.UpdateStrategy.Type; string(got) != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// TestEveryValue: each value appears in the rendered objects, and Hadoop keys appear unchanged in the site files.
func TestEveryValue(t *testing.T) {
	t.Parallel()
	values := string(must(os.ReadFile("testdata/all.yaml"))(t))
	text := must(template(t, "gojn", values))(t)
	must(output("helm", "lint", "--strict", "../gojn", "-f", "testdata/all.yaml"))(t)
	for _, word := range regexp.MustCompile(`my-\w+|sha256:\w+|1Ti|ReadWriteOncePod|2000000`).FindAllString(values, -1) {
		checkAll(t, map[string]bool{"the objects have " + word: strings.Contains(text, word)})
	}
	o := decode(t, text)
	file := func(name string) map[string]string { return siteKeys(t, o.set.Spec.Template.Annotations["gojn/"+name]) }
	core, hdfs := file("core-site.xml"), file("hdfs-site.xml")
	checkAll(t, map[string]bool{
		"false replaces the chart's true": core["hadoop.security.authorization"] == "false",
		"a number has no exponent":        core["ipc.maximum.data.length"] == "268435456",
		"text is escaped":                 core["odd"] == "<a> & 'b'\n  \"c\"",
		"the release is set":              hdfs["gojn.compat.release"] == "2.7",
		"a key store replaces PEM":        len(file("ssl-server.xml")) == 2 && len(file("ssl-client.xml")) == 1,
		"there are five nodes":            strings.Count(hdfs["dfs.namenode.shared.edits.dir.my-second"], ":8485") == 5 && len(o.services) == 6,
		"podLabels leave the selector":    selects(o.set.Spec.Selector.MatchLabels, o.set.Spec.Template.Labels),
	})
}

// TestServiceMonitor: each pod is scraped once, on its web port, with the labels that the alerts expect.
func TestServiceMonitor(t *testing.T) {
	t.Parallel()
	for _, values := range []string{"", manualBlocks(t)["secure.yaml"]} {
		o := render(t, values, "serviceMonitor: {enabled: true}")
		found := slices.DeleteFunc(o.services, func(s corev1.Service) bool { return !selects(o.monitor.Spec.Selector.MatchLabels, s.Labels) })
		endpoint, web, set := o.monitor.Spec.Endpoints[0], o.container().Ports[1], map[string]string{}
		for _, r := range endpoint.RelabelConfigs {
			if r.Replacement != nil {
				set[r.TargetLabel] = *r.Replacement
			}
		}
		checkAll(t, map[string]bool{
			"only the headless Service": len(found) == 1 && found[0].Name == o.set.Spec.ServiceName,
			"the pod's port":            slices.Contains(found[0].Spec.Ports, corev1.ServicePort{Name: endpoint.Port, Port: web.ContainerPort}),
			"job and cluster":           fmt.Sprint(set) == "map[cluster:hdfs/gojn job:journalnode]",
		})
	}
}

// TestRefusals: invalid or unsafe values are rejected with an error that identifies the problem.
func TestRefusals(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]string{
		`image: {repository: null}`:                          "no image is published",
		`image: {tag: ""}`:                                   "image.tag",
		`image: {tag: 1.10}`:                                 "tag",
		`replicas: 4`:                                        "replicas",
		`replicaCount: 3`:                                    "replicaCount",
		`nameservices: [a/b]`:                                "nameservices",
		`fullnameOverride: 1st`:                              "begin with a letter",
		`fullnameOverride: ` + strings.Repeat("n", 53):       "at most 52",
		`tls: {enabled: true}`:                               "needs tls.secretName",
		`kerberos: {enabled: true, realm: R, secretName: s}`: "needs kerberos.nameNodePrincipal",
		`kerberos: {principal: jn/_HOST@R}`:                  "cannot have _HOST",
		`hdfsSite: {dfs.journalnode.edits.dir.ns1: /tmp}`:    "must be on the volume",
		`hdfsSite: {dfs.namenode.shared.edits.dir: x}`:       "set nameservices",
		`sslServer: {ssl.server.keystore.keypassword: 1234}`: "extraEnv",
	} {
		if _, err := template(t, "gojn", values); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", values, err, want)
		}
	}
}
