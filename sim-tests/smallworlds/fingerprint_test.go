package smallworlds

import (
	"encoding/binary"
	"io/fs"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// A node's state consists of its files, the files that would survive a power cut, and all memory reachable from its
// Journal. Memory is read by reflection, so new fields in the product are included automatically. The state excludes
// error messages, files set aside for the operator, and the fields listed below.

// ignored lists the fields that do not affect behavior in these worlds and would only make equivalent states look
// different.
var ignored = map[string]bool{
	"Journal.env": true, "Dir.o": true, "Repairer.holders": true, // identical in all states
	"Journal.arrivals": true, "Journal.running": true, // call counters
	"fence.serial":    true,                             // but see printer.node
	"Scrubber.served": true,                             // for CheckServed
	"fence.overheard": true, "Snapshot.overheard": true, // for the syncer
	"Journal.lastWrite": true, "Snapshot.LastWrite": true, "Watch.space": true, "Snapshot.Space": true, // for health
	"BadSegment.Reason": true, "BadSegment.NotRepaired": true, "Journal.noClaim": true, // for messages
}

// isSetAside reports whether the named file has been set aside for the operator. Nodes never read such files again.
func isSetAside(name string) bool {
	return slices.Contains([]string{".stale", ".torn", ".rejected"}, path.Ext(name))
}

// A stateEncoder serializes a node's state so that states can be compared.
type stateEncoder struct {
	out  []byte
	seen map[pointer]int
}

// A pointer identifies a value that has been visited. It includes the type because a struct and its first field have
// the same address.
type pointer struct {
	kind    reflect.Type
	address uintptr
}

func TestFirstFieldDoesNotHideItsStruct(t *testing.T) {
	fingerprint := func(second int) string {
		s, p := &struct{ first, second int }{1, second}, stateEncoder{seen: map[pointer]int{}}
		p.value(reflect.ValueOf([]any{&s.first, s}))
		return string(p.out)
	}
	if fingerprint(1) == fingerprint(2) {
		t.Error("two states count as one")
	}
}

func (p *stateEncoder) number(n uint64) { p.out = binary.AppendUvarint(p.out, n) }

func (p *stateEncoder) text(s string) {
	p.number(uint64(len(s)))
	p.out = append(p.out, s...)
}

func (p *stateEncoder) flag(is bool) bool {
	if is {
		p.number(1)
	} else {
		p.number(0)
	}
	return is
}

func (p *stateEncoder) disk(mem *memfs.Mem, dir string) {
	entries, _ := mem.ReadDir(dir) // a directory that is missing is empty
	for _, e := range entries {
		name := dir + "/" + e.Name()
		if isSetAside(name) {
			continue
		}
		if p.text(name); e.IsDir() {
			p.disk(mem, name)
		} else {
			p.text(string(readFile(mem, name)))
		}
	}
	p.number(0)
}

func (p *stateEncoder) node(n *node) {
	p.disk(n.mem, jt.Root)
	p.disk(n.mem.CrashClone(nil), jt.Root)
	p.seen = map[pointer]int{}
	j := reflect.ValueOf(n.journal)
	p.value(j)
	for _, c := range n.calls { // prepareRecovery checks whether another call was admitted during its repair.
		p.flag(j.Elem().FieldByName("fence").FieldByName("serial").Int() == c.serial)
	}
}

// exposeField returns a view of the unexported field v on which Interface may be called.
func exposeField(v reflect.Value) reflect.Value {
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}

func (p *stateEncoder) value(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		p.flag(v.Bool())
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		p.number(uint64(v.Int()))
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		p.number(v.Uint())
	case reflect.Float64:
		p.number(uint64(v.Float() * 1e9))
	case reflect.String:
		p.text(v.String())
	case reflect.Slice, reflect.Array:
		p.number(uint64(v.Len()))
		for i := range v.Len() {
			p.value(v.Index(i))
		}
	case reflect.Map:
		p.entries(v)
	case reflect.Pointer:
		if p.flag(v.IsNil()) {
			return
		}
		to := pointer{v.Type(), v.Pointer()}
		if p.number(uint64(p.seen[to])); p.seen[to] == 0 {
			p.seen[to] = len(p.seen) + 1
			p.value(v.Elem())
		}
	case reflect.Interface:
		p.boxed(v)
	case reflect.Struct:
		p.fields(v)
	case reflect.Func:
		p.flag(v.IsNil())
	case reflect.Chan:
		p.number(uint64(v.Len()))
	default:
		panic("a journal has a field of type " + v.Type().String())
	}
}

func (p *stateEncoder) boxed(v reflect.Value) {
	if p.flag(v.IsNil()) {
		return
	}
	switch v.Type() {
	case reflect.TypeFor[error](), reflect.TypeFor[vfs.FS](), reflect.TypeFor[vfs.File]():
	case reflect.TypeFor[fs.FileInfo]():
		info := exposeField(v).Interface().(fs.FileInfo)
		p.number(uint64(info.Size()))
		p.flag(info.ModTime().IsZero())
	default:
		p.value(v.Elem())
	}
}

func (p *stateEncoder) entries(m reflect.Value) {
	byKey := map[string]reflect.Value{}
	for key, value := range m.Seq2() {
		k := stateEncoder{seen: map[pointer]int{}}
		k.value(key)
		byKey[string(k.out)] = value
	}
	p.number(uint64(len(byKey)))
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		p.text(key)
		p.value(byKey[key])
	}
}

func (p *stateEncoder) fields(v reflect.Value) {
	switch t := v.Type(); {
	case t == reflect.TypeFor[sync.Map]():
		p.entries(reflect.ValueOf(maps.Collect(func(yield func(string, any) bool) {
			exposeField(v).Addr().Interface().(*sync.Map).Range(func(key, value any) bool { return yield(key.(string), value) })
		})))
	case t.PkgPath() == "sync/atomic" && strings.HasPrefix(t.Name(), "Pointer["):
		p.value(reflect.NewAt(t.Field(0).Type.Elem().Elem(), v.Field(t.NumField()-1).UnsafePointer()))
	default:
		for _, i := range fieldsToEncode(t) {
			p.value(v.Field(i))
		}
	}
}

var fieldCache sync.Map // caches the indexes of the fields to encode, by struct type

func fieldsToEncode(t reflect.Type) []int {
	if list, ok := fieldCache.Load(t); ok {
		return list.([]int)
	}
	var list []int
	for i := range t.NumField() {
		f := t.Field(i)
		if !ignored[t.Name()+"."+f.Name] && f.Type.Name() != "Mutex" && f.Type != reflect.TypeFor[*time.Location]() {
			list = append(list, i)
		}
	}
	fieldCache.Store(t, list)
	return list
}
