package catalog

import (
	"runtime"
	"slices"
	"testing"
)

func liveHeap() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc) //nolint:gosec // far below the limit
}

// Loading a profile allocates thousands of objects, so their number shows how many profiles were loaded.
func TestProfilesAreLoadedOnlyWhenUsed(t *testing.T) {
	cost := func(use func(*Registry)) float64 {
		return testing.AllocsPerRun(1, func() {
			r, _ := listBuiltin()
			use(r)
		})
	}
	one := cost(func(r *Registry) { _, _ = r.Get("binance") })
	if got := cost(func(r *Registry) { _, _ = r.Get("static"); r.AllNames() }); got > one/10 {
		t.Errorf("plain secrets take %v allocations, and one exchange %v", got, one)
	}
	if got := cost(func(r *Registry) { r.ForHost("api.binance.com"); r.ForHost("unknown.example") }); got > one*1.5 {
		t.Errorf("the search for a host takes %v allocations, and one exchange %v", got, one)
	}
}

// TestOnlyUsedProfilesStayInMemory also checks that the lookups which spare the others find each profile.
func TestOnlyUsedProfilesStayInMemory(t *testing.T) {
	before := liveHeap()
	r, err := listBuiltin()
	if err != nil {
		t.Fatal(err)
	}
	hosts, described := r.Hosts(), r.Descriptions()
	if r.ForHost("unknown.example") != nil || len(slices.Collect(r.ForSocketHost("unknown.example"))) > 0 || len(r.AllNames()) < len(described) {
		t.Error("a lookup has found a profile that does not exist")
	}
	unused := liveHeap() - before

	for _, name := range r.Names() {
		p, err := r.Get(name)
		if err != nil || p.Name != name {
			t.Fatalf("the folder %s has no profile of that name: %v", name, err)
		}
		if again, _ := r.Get(p.Name); again != p {
			t.Errorf("%s was compiled twice, but rate limits and connections refer to one copy", p.Name)
		}
		for _, host := range p.Hosts {
			if found := r.ForHost(host); found == nil || !slices.Contains(found.Hosts, host) || !slices.Contains(hosts, host) {
				t.Errorf("the host %s of %s is not found", host, p.Name)
			}
		}
		for i := range p.Sockets {
			for host := range p.Sockets[i].Hosts {
				if !slices.Contains(slices.Collect(r.ForSocketHost(host)), p) {
					t.Errorf("the WebSocket of %s at %s is not found", p.Name, host)
				}
			}
		}
	}
	if all := liveHeap() - before; unused > all/4 {
		t.Errorf("the registry takes %d bytes before any profile is used, and %d with all profiles", unused, all)
	}
	runtime.KeepAlive(r)
}
