package dialect

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// This file extracts the holder and a timestamp from labelled fields.

var (
	// ownerLabels name the holder, the more specific ones first.
	ownerLabels = []vocabulary{
		vocabularyOf("owner ownername holder holdername holderidentity lockedby lockedbyname " +
			"heldby acquiredby claimedby lockowner by who"),
		vocabularyOf("user username userusername userlogin useremail editor editorname " +
			"worker workername leader instance client"),
		vocabularyOf("ownerid holderid lockedbyid userid editorid workerid instanceid clientid nodeid"),
	}
	hostLabels = vocabularyOf("host hostname machine machinename server node pod podname ownerhost holderhost")
	pidLabels  = vocabularyOf("pid processid ownerpid holderpid")
	// takenLabels say that the lock was taken then, and timeLabels that the value was
	// written then. What has started or was created may be the process or what is locked.
	takenLabels = vocabularyOf("lockedat lockedon lockedsince acquired acquiredat acquiredatms " +
		"acquiretime acquiredtime takenat claimedat heldsince")
	timeLabels  = vocabularyOf("time timestamp ts at since locktime")
	startLabels = vocabularyOf("start started startedat starttime created createdat createtime")
)

// labelledFields lists the fields of a JSON object or of "host=a pid=1", nil for other values.
func labelledFields(value string) (fields []Item) {
	if strings.HasPrefix(value, "{") {
		var object map[string]any
		d := json.NewDecoder(strings.NewReader(value))
		d.UseNumber()
		if d.Decode(&object) != nil {
			return nil
		}
		return flattened(nil, "", object)
	}

	if !strings.Contains(strings.TrimRight(value, "="), "=") { // base64 may end in =
		return nil
	}
	for _, pair := range strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(" ,;&|", r) }) {
		if label, content, ok := strings.Cut(pair, "="); ok {
			fields = append(fields, Item{label, unwrapped(content)})
		}
	}
	return fields
}

// flattened adds the strings and numbers of an object and of its direct children. An inner label
// follows the outer one: a user's name counts, and an order's time does not.
func flattened(fields []Item, outer string, object map[string]any) []Item {
	for _, label := range slices.Sorted(maps.Keys(object)) {
		switch v := object[label].(type) {
		case string:
			fields = append(fields, Item{outer + label, v})
		case json.Number:
			fields = append(fields, Item{outer + label, v.String()})
		case map[string]any:
			if outer == "" {
				fields = flattened(fields, label+"_", v)
			}
		}
	}
	return fields
}

func readFields(fields []Item) (s parsedValue) {
	find := func(labels vocabulary) string {
		for _, f := range fields {
			if labels.has(f.Name) && mayName(f.Value) {
				return f.Value
			}
		}
		return ""
	}

	for _, labels := range ownerLabels {
		s.Owner = cmp.Or(s.Owner, find(labels))
	}
	s.Host = find(hostLabels)
	s.PID, _ = pidOf(find(pidLabels))
	switch {
	case s.Host == "" && s.PID == 0:
		s.Host, s.PID = process(s.Owner)
	case s.Owner != "":
	case s.PID == 0:
		s.Owner = s.Host
	case s.Host == "":
		s.Owner = "pid " + strconv.Itoa(s.PID)
	default:
		s.Owner = s.Host + ":" + strconv.Itoa(s.PID)
	}

	dated := func(labels vocabulary) bool {
		content := find(labels)
		when, n, how := timeAt(content)
		if n == 0 || n < len(content) {
			return false
		}
		s.Since = when
		s.meaning = timeMeaning{zoneless: how.zoneless}
		return true
	}
	switch {
	case dated(takenLabels):
		s.meaning.exact = !s.meaning.zoneless
	case dated(timeLabels):
	case dated(startLabels):
		s.meaning.early = true
	}
	return s
}
