// Package docker_test tests the container image and the Hadoop cluster in docker/compose.yaml.
//
// "make docker-test" (scripts/docker-test.sh) prepares a container engine and the images, and sets JOURNALNODE_IMAGE,
// JVM_IMAGE, RELEASE, and COMPOSE_PROJECT, the project to which the containers belong. The tests are skipped if these
// variables are not set.
package docker_test

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"gojn/compat-tests/internal/poll"
	"gojn/internal/testing/errtest"
)

// TestMain makes the HDFS clients connect as the user that runs the NameNodes in the containers.
func TestMain(m *testing.M) {
	if err := os.Setenv("HADOOP_USER_NAME", "hdfs"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// waitTimeout limits each wait for a condition. It is generous because the tests do not measure speed.
const waitTimeout = 2 * time.Minute

// requireEnv returns an environment variable set by scripts/docker-test.sh. It skips the test if the variable is empty.
func requireEnv(t *testing.T, name string) string {
	t.Helper()
	value := os.Getenv(name)
	if value == "" {
		t.Skip(name + " is not set: `make docker-test` runs this test")
	}
	return value
}

// testContext returns a context that expires shortly before the test times out, which leaves time to print logs and
// remove containers.
func testContext(t *testing.T) context.Context {
	t.Helper()
	ctx := t.Context()
	if at, ok := t.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, at.Add(-40*time.Second))
		t.Cleanup(cancel)
	}
	return ctx
}

// eventually polls the given function until it returns nil, and fails the test on a timeout.
func eventually(t *testing.T, ctx context.Context, what string, look func() error) {
	t.Helper()
	if err := poll.UntilNil(ctx, waitTimeout, 100*time.Millisecond, look); err != nil {
		t.Fatalf("timed out waiting for %s: %v", what, err)
	}
}

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
