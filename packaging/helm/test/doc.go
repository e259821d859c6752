// Package test tests the Helm chart. It is a separate module so that gojn does not depend on k8s.io.
//
// Some tests only render the chart. The others each start a real Kubernetes cluster with cluster.sh, and run the manual's commands on it
// while Hadoop's quorum client writes. Run them with make kubernetes-test.
package test
