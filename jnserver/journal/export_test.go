package journal

import (
	"gojn/storage"
)

// DirOf returns the directory of j.
func DirOf(j *Journal) *storage.Dir { return j.dir }

// AccessOf returns the Access through which extensions use j.
func AccessOf(j *Journal) Access { return Access{j} }
