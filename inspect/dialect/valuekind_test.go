package dialect

import "testing"

func TestWhatAnAlarmConcludesFromAValue(t *testing.T) {
	const id = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	for want, values := range map[ValueKind][]string{
		RandomValue: {
			id, "ee7cc5d0efebfea7", "EE7CC5D0EFEBFEA7", "9m4e2mr0ui3e8a215n4g", "6ab1f3c20d4e5.73810264", "7310582941176650211",
			"-731058294117665021", "0.7310582941176651", "run-2:16403:ee7cc5d0", "16403@run-2:ee7cc5d0efebfea7",
			"1790000000123-k3j2h4g5f", `{"token":"ee7cc5d0efebfea7"}`, `s:16:"ee7cc5d0efebfea7";`,
		},
		HolderValue: {
			"run-2:16403", "alice", "use1web03", "10.0.3.117", "10.0.3.117:4711", "3f2a9c1b7d4e:1", "celery@3f2a9c1b7d4e",
			"payrun-7d9f8b6c5-x2k4q", "web-1:4711:140234123456512", id + ":17", "ee7cc5d0efebfea7:17", "celery@" + id,
			"1790000000", "1790000000.123", "2027-01-09T15:01:07Z", `{"host":"crm-1","pid":7641}`,
		},
		ConstantValue: {
			"1", "true", "LOCKED", "300", "86400", "2027-01-09", `{"locked":true}`, `{"status":"running"}`, `s:6:"locked";`,
			"\x80\x04\x95\x0a\x00\x00\x00\x00\x00\x00\x00\x8c\x06locked\x94.", "\xac\xed\x00\x05t\x00\x011",
			"\xac\xed\x00\x05sr\x00\x11java.lang.Boolean\xcd r\x80\xd5\x9c\xfa\xee\x02\x00\x01Z\x00\x05valuexp\x01",
		},
	} {
		for _, value := range values {
			got := KindOfValue(unknown{}, value)
			if got != want {
				t.Errorf("%q is of kind %d, want %d", value, got, want)
			}
			if value != id && !Repeats(unknown{}, value) {
				t.Errorf("a release takes %q for unique", value)
			}
		}
	}
}

func TestALibraryThatReusesItsTokensOverrulesTheirForm(t *testing.T) {
	const id = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	for d, token := range map[Dialect]string{
		gocraft{}:  "4bd1f0c29a7e5d3b8c6f0e12",
		spring{}:   id,
		redisson{}: id + ":71",
	} {
		got := KindOfValue(d, token)
		if got != HolderValue {
			t.Errorf("%s: kind %d", d.Name(), got)
		}
	}
}
