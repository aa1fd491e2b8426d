package releasedialog

import (
	"strings"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

const maxReason = 500 // bytes

// reasonField is the optional reason for the audit log. It outlasts a confirmation that is taken back.
type reasonField struct {
	text     string
	hasFocus bool
}

func (r *reasonField) value() string { return strings.TrimSpace(r.text) }

// offersReason reports whether a release can be confirmed, and is recorded.
func (d *releaseDialog) offersReason() bool {
	return d.setup.Recorded != "" && d.seen && d.count() > 0
}

// editsReason reports whether letters go into the reason instead of the confirmation.
func (d *releaseDialog) editsReason() bool { return d.reason.hasFocus && d.offersReason() }

// edit also takes a paste, such as the link to a ticket.
func (r *reasonField) edit(k draw.Key) {
	if k.Paste {
		k.Typed = strings.Join(strings.Fields(k.Typed), " ")
		k.Typed = strings.ToValidUTF8(k.Typed[:min(len(k.Typed), maxReason-len(r.text))], "")
	}
	r.text = k.Edit(r.text, maxReason)
}

// reasonLines is empty until the field is used. Of a long text it shows the end, where the user types.
func (d *releaseDialog) reasonLines(sc *screen.Context, w int) []string {
	if !d.editsReason() && d.reason.value() == "" {
		return nil
	}
	l := draw.NewLine(w).Add(sc.Plain, "Reason (optional): ")
	shown := []rune(d.reason.text)
	for len(shown) > 0 && text.Width(text.Clean(string(shown))) >= l.Room() {
		shown = shown[1:]
	}
	l.Add(sc.Strong, text.Clean(string(shown)))
	if d.editsReason() {
		l.Add(sc.Button, sc.Glyph.Caret)
	}
	return []string{l.String()}
}
