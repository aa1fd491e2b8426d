package port

import "testing"

func TestReservedPorts(t *testing.T) {
	seen := map[int]bool{}
	for range 200 {
		p, err := Reserve()
		if err != nil {
			t.Fatal(err)
		}
		defer p.Release()
		if p.Number < firstPort || p.Number > lastPort || seen[p.Number] {
			t.Fatalf("port %d is out of range or was given twice", p.Number)
		}
		seen[p.Number] = true
	}
}
