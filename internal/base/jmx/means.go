package jmx

import (
	"strings"
	"sync"
)

// Means lets several readers share beans whose means are of the time since the last reading, as those of Rate are. Each reader gets the
// means since its own last reading. The zero value is ready for use.
type Means struct {
	// Except is how the ModelerType begins of the beans that are left as they are; "" for none.
	Except string

	mu  sync.Mutex
	all map[meanName]sum
}

type meanName struct{ bean, attr string }

type sum struct {
	count       Counter
	total, mean float64
}

// Reader returns a function that reads for one more reader. In the beans, each mean must follow its count. All readings of them must go
// through m.
func (m *Means) Reader(read func() []Bean) func() []Bean {
	seen := map[meanName]sum{}
	return func() []Bean {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.all == nil {
			m.all = map[meanName]sum{}
		}
		beans := read()
		for _, b := range beans {
			if m.Except != "" && strings.HasPrefix(b.ModelerType, m.Except) {
				continue
			}
			for i := 1; i < len(b.Attrs); i++ {
				count, counted := b.Attrs[i-1].Value.(Counter)
				mean, isFloat := b.Attrs[i].Value.(float64)
				if !counted || !isFloat || !strings.Contains(b.Attrs[i].Name, "Avg") {
					continue
				}
				name := meanName{b.Name, b.Attrs[i].Name}
				now := sum{count: count, total: m.all[name].total + mean*float64(count-m.all[name].count)}
				if last := seen[name]; count > last.count {
					now.mean = (now.total - last.total) / float64(count-last.count)
					seen[name] = now
				}
				m.all[name], b.Attrs[i].Value = now, seen[name].mean
			}
		}
		return beans
	}
}
