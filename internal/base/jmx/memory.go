package jmx

import "math"

// usage is Java's MemoryUsage, in bytes.
type usage struct{ used, committed, max int64 }

// heap: used are live and not yet swept objects, committed is what the heap holds of the operating system's memory, max is the soft
// limit (GOMEMLIMIT), or without one the memory of the machine: dashboards divide by it.
func (r readings) heap(machine int64) usage {
	u := usage{used: r[heapObjects], committed: r[heapObjects] + r[heapUnused] + r[heapFree], max: machine}
	if limit, ok := r[memLimit]; ok && limit != math.MaxInt64 {
		u.max = limit
	}
	return u
}

// nonHeap is the rest of what the runtime holds: stacks, its own structures.
func (r readings) nonHeap() usage {
	n := r[memTotal] - r[heapReleased] - r[heapObjects] - r[heapUnused] - r[heapFree]
	return usage{used: n, committed: n, max: -1}
}

func (u usage) attrs() Attrs {
	return Attrs{{"committed", u.committed}, {"init", int64(-1)}, {"max", u.max}, {"used", u.used}}
}

func memory(heap, rest usage) Bean {
	return Bean{Name: "java.lang:type=Memory", ModelerType: "sun.management.MemoryImpl", Attrs: []Attr{
		{"HeapMemoryUsage", heap.attrs()},
		{"NonHeapMemoryUsage", rest.attrs()},
		{"ObjectPendingFinalizationCount", 0},
		{"ObjectName", "java.lang:type=Memory"},
	}}
}

const mib = 1 << 20

func megabytes(bytes int64) float32 {
	if bytes < 0 {
		return -1
	}
	return float32(float64(bytes) / mib)
}
