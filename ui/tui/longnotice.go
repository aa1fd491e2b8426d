package tui

import "dlock/ui/tui/internal/screen"

// wrapNotice draws a notice that needs several lines over the last of these lines, which end with the message line.
func (a *App) wrapNotice(sc *screen.Context, lines []string) {
	hasOtherUse := a.muteQuestion != nil || a.input != nil || a.line != nil
	if !a.notice.wraps || hasOtherUse {
		return
	}
	parts := screen.WrapMessage(a.notice.text, a.w)
	if len(parts) > len(lines) {
		parts = parts[:len(lines)]
		parts[len(parts)-1] += sc.Glyph.Ellipsis
	}
	first := len(lines) - len(parts)
	for i, part := range parts {
		lines[first+i] = sc.MessageLine(sc.Weak, part)
	}
}
