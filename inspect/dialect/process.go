package dialect

import "strings"

// processIn reads a host and a process id with one byte between them. The owner is
// written host:pid for all programs, so that one filter finds a process everywhere.
func processIn(s string, between byte) (Holder, bool) {
	at := strings.LastIndexByte(s, between)
	if at <= 0 {
		return Holder{}, false
	}
	return processOn(s[:at], s[at+1:])
}

func processOn(host, number string) (Holder, bool) {
	pid, ok := pidOf(number)
	if !ok || !isOneWord(host) {
		return Holder{}, false
	}
	return Holder{Owner: host + ":" + number, Host: host, PID: pid}, true
}

// isOneWord reports what may be the name of a host or a worker: no sentence and no record.
func isOneWord(s string) bool { return isText(s) && !strings.ContainsAny(s, ` "{}[]|;`) }

// Purpose begins a [Holder.Mode] that says what the lock was taken for.
const Purpose = "for "

// forRequest makes a [Holder.Mode] of a web request. The query is left out, since it
// may have secrets.
func forRequest(request string) string {
	const most = 200
	request, _, _ = strings.Cut(request, "?")
	if request == "" {
		return ""
	}
	return Purpose + request[:min(len(request), most)]
}
