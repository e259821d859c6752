package jmx

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Process makes the beans that a Java process has about itself, from the numbers of the Go runtime and the operating system: those
// of java.lang and Hadoop's JvmMetrics. Names and units are Java's. What Go does not have is left out, and -1 is "unknown", as in
// java.lang.management. It does not stop the world.
type Process struct {
	Name     string // tag.ProcessName and the service of the ObjectName: "JournalNode"
	Hostname string // tag.Hostname
	Started  time.Time
	// SessionID is tag.SessionId; "" is shown as null (dfs.metrics.session-id).
	SessionID string
	// LogLines returns how many lines were logged. Nil: none.
	LogLines func() LogLines

	load cpuLoad
}

// LogLines are numbers of log lines by level (Java org.apache.hadoop.log.metrics.EventCounter).
type LogLines struct{ Fatal, Error, Warn, Info int64 }

// The numbers read from runtime/metrics.
const (
	heapObjects  = "/memory/classes/heap/objects:bytes"
	heapUnused   = "/memory/classes/heap/unused:bytes"
	heapFree     = "/memory/classes/heap/free:bytes"
	heapReleased = "/memory/classes/heap/released:bytes"
	memTotal     = "/memory/classes/total:bytes"
	memLimit     = "/gc/gomemlimit:bytes"
	osThreads    = "/sched/threads/total:threads"
	goroutines   = "/sched/goroutines:goroutines"
	goRunnable   = "/sched/goroutines/runnable:goroutines"
	goRunning    = "/sched/goroutines/running:goroutines"
	goOutside    = "/sched/goroutines/not-in-go:goroutines"
	goWaiting    = "/sched/goroutines/waiting:goroutines"
)

// readings are values of runtime/metrics by name; a name that this Go release does not know is absent.
type readings map[string]int64

func read() readings {
	names := []string{heapObjects, heapUnused, heapFree, heapReleased, memTotal, memLimit,
		osThreads, goroutines, goRunnable, goRunning, goOutside, goWaiting}
	samples := make([]metrics.Sample, len(names))
	for i, name := range names {
		samples[i].Name = name
	}
	metrics.Read(samples)
	r := make(readings, len(samples))
	for _, s := range samples {
		if s.Value.Kind() == metrics.KindUint64 {
			r[s.Name] = int64(min(s.Value.Uint64(), math.MaxInt64))
		}
	}
	return r
}

// Beans makes the beans of the moment now.
func (p *Process) Beans(now time.Time) []Bean {
	r, system := read(), readSystem()
	heap, rest := r.heap(system.memory), r.nonHeap()
	var gc debug.GCStats
	debug.ReadGCStats(&gc)
	return []Bean{p.runtime(now), r.threading(), p.operatingSystem(now, system), memory(heap, rest), collector(&gc),
		p.jvmMetrics(r, heap, rest, &gc)}
}

func (p *Process) runtime(now time.Time) Bean {
	return Bean{Name: "java.lang:type=Runtime", ModelerType: "sun.management.RuntimeImpl", Attrs: []Attr{
		{"Name", fmt.Sprintf("%d@%s", os.Getpid(), p.Hostname)},
		{"Pid", os.Getpid()},
		{"StartTime", p.Started.UnixMilli()},
		{"Uptime", now.Sub(p.Started).Milliseconds()},
		{"VmName", "Go"},
		{"VmVersion", runtime.Version()},
		{"ObjectName", "java.lang:type=Runtime"},
	}}
}

// threading counts threads of the operating system, as Java does, and goroutines under a name of their own. The Go runtime keeps
// its threads: as many have started as there are. All but the main thread end with the process, as Java's daemon threads do.
func (r readings) threading() Bean {
	b := Bean{Name: "java.lang:type=Threading", ModelerType: "com.sun.management.internal.HotSpotThreadImpl"}
	if n, ok := r[osThreads]; ok {
		b.Attrs = []Attr{{"ThreadCount", n}, {"PeakThreadCount", n}, {"TotalStartedThreadCount", n}, {"DaemonThreadCount", n - 1}}
	}
	b.Attrs = append(b.Attrs, Attr{"GoroutineCount", r[goroutines]}, Attr{"ObjectName", "java.lang:type=Threading"})
	return b
}

// collectorName is the name of Java's collector that works as Go's does. Exporters look for it.
const collectorName = "ConcurrentMarkSweep"

// collector shows cycles, and as their time the pauses.
func collector(gc *debug.GCStats) Bean {
	name := "java.lang:type=GarbageCollector,name=" + collectorName
	return Bean{Name: name, ModelerType: "sun.management.GarbageCollectorImpl", Attrs: []Attr{
		{"CollectionCount", gc.NumGC},
		{"CollectionTime", gc.PauseTotal.Milliseconds()},
		{"Name", collectorName},
		{"Valid", true},
		{"ObjectName", name},
	}}
}

// jvmMetrics is org.apache.hadoop.metrics2.source.JvmMetrics. Its threads are goroutines by state: they are what a Java node has
// threads for, and what an operator reads these numbers for. Releases from 3.0 on do not count log lines, but exporters written for
// earlier ones fail without these attributes.
func (p *Process) jvmMetrics(r readings, heap, rest usage, gc *debug.GCStats) Bean {
	var lines LogLines
	if p.LogLines != nil {
		lines = p.LogLines()
	}
	var session any
	if p.SessionID != "" {
		session = p.SessionID
	}
	cycles, pauses := Counter(gc.NumGC), Counter(gc.PauseTotal.Milliseconds())
	return Bean{Name: "Hadoop:service=" + p.Name + ",name=JvmMetrics", ModelerType: "JvmMetrics", Attrs: []Attr{
		{"tag.Context", "jvm"},
		{"tag.ProcessName", p.Name},
		{"tag.SessionId", session},
		{"tag.Hostname", p.Hostname},
		{"MemNonHeapUsedM", megabytes(rest.used)},
		{"MemNonHeapCommittedM", megabytes(rest.committed)},
		{"MemNonHeapMaxM", megabytes(rest.max)},
		{"MemHeapUsedM", megabytes(heap.used)},
		{"MemHeapCommittedM", megabytes(heap.committed)},
		{"MemHeapMaxM", megabytes(heap.max)},
		{"MemMaxM", megabytes(heap.max)},
		{"GcCount" + collectorName, cycles},
		{"GcTimeMillis" + collectorName, pauses},
		{"GcCount", cycles},
		{"GcTimeMillis", pauses},
		{"ThreadsNew", 0},
		{"ThreadsRunnable", r[goRunnable] + r[goRunning] + r[goOutside]},
		{"ThreadsBlocked", 0}, // these wait too: the runtime does not say for what
		{"ThreadsWaiting", r[goWaiting]},
		{"ThreadsTimedWaiting", 0},
		{"ThreadsTerminated", 0},
		{"LogFatal", Counter(lines.Fatal)},
		{"LogError", Counter(lines.Error)},
		{"LogWarn", Counter(lines.Warn)},
		{"LogInfo", Counter(lines.Info)},
	}}
}
