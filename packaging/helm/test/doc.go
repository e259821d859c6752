// Package test tests the Helm chart. It is a module of its own, so that the product does not depend on k8s.io.
//
// The rendered objects run on a simulated cluster: real nodes, each in a root directory and a network namespace, behind Services
// made with iptables. That needs root. With COMPAT_LONG=1 the commands of the manual also run against Kubernetes's own control plane.
package test
