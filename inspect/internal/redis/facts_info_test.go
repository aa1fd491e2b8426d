package redis

import (
	"strings"
	"testing"

	"dlock/inspect/evidence"
)

func TestAPromotionIsNoRestart(t *testing.T) {
	const heir = "master_replid2:bc4d55f4fa9a05ffd9ab77c8b4970819ea24ad40 second_repl_offset:88 "
	for what, c := range map[string]struct {
		info string
		want bool
	}{
		"always a master":           {"role:master master_replid2:" + strings.Repeat("0", 40), false},
		"promoted long ago":         {heir + "role:master total_net_repl_input_bytes:346 repl_backlog_first_byte_offset:9000", true},
		"promoted, before Redis 7":  {heir + "role:master repl_backlog_first_byte_offset:88", true},
		"statistics were reset":     {heir + "role:master total_net_repl_input_bytes:0 repl_backlog_first_byte_offset:1", true},
		"restarted from a snapshot": {heir + "role:master total_net_repl_input_bytes:0 repl_backlog_first_byte_offset:88", false},
		"follows a promoted master": {heir + "role:slave total_net_repl_input_bytes:346", false},
		"nonsense":                  {"role:master master_replid2:none", false},
	} {
		var f evidence.Facts
		readInfo(&f, strings.ReplaceAll(c.info, " ", "\r\n"))
		if f.Promoted != c.want {
			t.Errorf("%s: promoted is %v", what, f.Promoted)
		}
	}
}
