package jmx

import (
	"runtime"
	"sync"
	"time"
)

// system is what the operating system tells about itself and this process. What is unknown is -1; ok is false if nothing is known.
type system struct {
	ok bool

	openFiles, maxFiles     int64
	virtual                 int64 // bytes of address space of this process
	memory, freeMemory      int64 // bytes of the machine
	swap, freeSwap          int64
	processTime             time.Duration // of all threads, in user and system mode
	busyTicks, elapsedTicks int64         // of all processors since the machine started
	loadAverage             float64       // over the last minute
	version                 string
}

// processors is how many CPUs the process may use, by its CPU mask and the quota of its container. It is read before main raises
// GOMAXPROCS.
var processors = runtime.GOMAXPROCS(0)

func (p *Process) operatingSystem(now time.Time, s system) Bean {
	name := runtime.GOOS
	if name == "linux" {
		name = "Linux" // as Java's os.name
	}
	b := Bean{Name: "java.lang:type=OperatingSystem", ModelerType: "com.sun.management.internal.OperatingSystemImpl", Attrs: []Attr{
		{"AvailableProcessors", processors},
		{"Arch", runtime.GOARCH},
		{"Name", name},
		{"ObjectName", "java.lang:type=OperatingSystem"},
	}}
	if !s.ok {
		return b
	}
	process, all := p.load.since(now, s, p.Started)
	b.Attrs = append([]Attr{
		{"OpenFileDescriptorCount", s.openFiles},
		{"MaxFileDescriptorCount", s.maxFiles},
		{"CommittedVirtualMemorySize", s.virtual},
		{"TotalMemorySize", s.memory},
		{"FreeMemorySize", s.freeMemory},
		{"TotalPhysicalMemorySize", s.memory},
		{"FreePhysicalMemorySize", s.freeMemory},
		{"TotalSwapSpaceSize", s.swap},
		{"FreeSwapSpaceSize", s.freeSwap},
		{"ProcessCpuTime", s.processTime.Nanoseconds()},
		{"ProcessCpuLoad", process},
		{"CpuLoad", all},
		{"SystemCpuLoad", all},
		{"SystemLoadAverage", s.loadAverage},
		{"Version", s.version},
	}, b.Attrs...)
	return b
}

// minLoadInterval is the shortest time of which a load is shown: the clock of the processors has hundredths of a second.
const minLoadInterval = time.Second

// cpuLoad computes loads from 0 to 1 between two readings. The first ones are since the start of the process and of the machine.
type cpuLoad struct {
	mu           sync.Mutex
	at           time.Time
	last         system
	process, all float64
}

func (l *cpuLoad) since(now time.Time, s system, started time.Time) (process, all float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.at.IsZero() {
		l.at = started
	}
	if elapsed := now.Sub(l.at); elapsed >= minLoadInterval {
		l.process = share(float64(s.processTime-l.last.processTime), float64(elapsed)*float64(processors))
		l.all = share(float64(s.busyTicks-l.last.busyTicks), float64(s.elapsedTicks-l.last.elapsedTicks))
		l.at, l.last = now, s
	}
	return l.process, l.all
}

func share(part, whole float64) float64 {
	if whole <= 0 {
		return 0
	}
	return min(max(part/whole, 0), 1)
}
