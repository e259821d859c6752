package main

import "testing"

// TestFailures: a failed method gets a second attempt only if it is listed as flaky.
func TestFailures(t *testing.T) {
	c := testClass{flaky: map[string]string{"racy": "why"}}
	results, err := parseResults("TestA\tok\tpass\t1\t\nTestA\tracy[1]\tfail\t1\tlost\nTestA\tslow\tfail\t1\ttest timed out after 300 milliseconds\n" +
		"TestA\tbad\tfail\t1\twrong\nTestA\t(TestA)\tfail\t0\ttest timed out after 1 s\nTestA\tcut")
	if err != nil || len(results) != 5 {
		t.Fatalf("%v, %v", results, err)
	}
	again, final := c.failures(results)
	if len(again) != 1 || again[0].function() != "racy" {
		t.Errorf("second attempts: %v", again)
	}
	if len(final) != 3 || final[0].method != "slow" || final[1].method != "bad" || final[2].method != "(TestA)" {
		t.Errorf("failures: %v", final)
	}
}
