package compat

import (
	"strings"
	"testing"
)

func TestTraits(t *testing.T) {
	for name, c := range map[string]struct {
		trait         Trait
		with, without string
	}{
		"since":     {NameserviceEditsDirs, "3.0.3 3.0 3.0.0-cdh6.3.2 3.1.0 3 unknown", "2.7.7 2.10.2 2 3.0.0 3.0.2"},
		"before":    {Jetty6, "2.7.0 2.10.2 2.x", "3.0.0 3.5.0 unknown"},
		"between":   {UnlimitedTransfers, "3.0.0 3.2.4 3.3.0", "2.10.2 3.3.1 3.3 unknown"},
		"two spans": {BuiltInHadoopRules, "2.7.0 2.7.5 2.10.0 2.10", "2.7.6 2.7.3.2.6.5.0-292 2.9.2 3.0.0"},
	} {
		for want, versions := range map[bool]string{true: c.with, false: c.without} {
			for text := range strings.FieldsSeq(versions) {
				if got := c.trait.In(VersionOf(text)); got != want {
					t.Errorf("%s: %s has the trait: %t", name, text, got)
				}
			}
		}
	}
}

func TestReleaseStandsForItsVersions(t *testing.T) {
	for text := range strings.FieldsSeq("2.7.0 2.10.2 3.0.0 3.2.4 3.3.0 3.5.0 unknown") {
		v := VersionOf(text)
		for _, trait := range []Trait{Hadoop2Keys, SecurityHeaders, CommonAuthFilter} {
			if trait.In(v) != trait.In(v.Release()) {
				t.Errorf("%s and %s differ in the trait of %v", text, v.Release(), trait)
			}
		}
	}
}
