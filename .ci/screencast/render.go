package main

import (
	"image"
	"image/color"
	"image/draw"
	"os"
	"path/filepath"

	"github.com/charmbracelet/x/cellbuf"
	"golang.org/x/image/font"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"
)

// Sizes in pixels. A cell is as large as DejaVu Sans Mono's box-drawing characters, so that frames have no gaps.
const (
	fontSize   = 15
	cellWidth  = 9
	cellHeight = 18
	baseline   = 14
	margin     = 10
)

var (
	foreground = color.RGBA{0xd8, 0xd8, 0xd8, 0xff}
	faint      = color.RGBA{0x76, 0x76, 0x76, 0xff}
	background = color.RGBA{0x16, 0x16, 0x1a, 0xff}
)

// A renderer draws screens of one size.
type renderer struct {
	cols, rows              int
	regular, bold, fallback font.Face
}

func newRenderer(fonts string, cols, rows int) (*renderer, error) {
	r := &renderer{cols: cols, rows: rows}
	for name, face := range map[string]*font.Face{
		"DejaVuSansMono.ttf": &r.regular, "DejaVuSansMono-Bold.ttf": &r.bold, "DejaVuSans.ttf": &r.fallback,
	} {
		data, err := os.ReadFile(filepath.Join(fonts, name))
		if err != nil {
			return nil, err
		}
		parsed, err := opentype.Parse(data)
		if err != nil {
			return nil, err
		}
		if *face, err = opentype.NewFace(parsed, &opentype.FaceOptions{Size: fontSize, DPI: 72}); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (r *renderer) render(screen string) *image.RGBA {
	cells := cellbuf.NewBuffer(r.cols, r.rows)
	cellbuf.SetContent(cells, screen)
	picture := image.NewRGBA(image.Rect(0, 0, r.cols*cellWidth+2*margin, r.rows*cellHeight+2*margin))
	draw.Draw(picture, picture.Rect, image.NewUniform(background), image.Point{}, draw.Src)
	for y := range r.rows {
		for x := range r.cols {
			if cell := cells.Cell(x, y); cell != nil && cell.Width > 0 {
				r.drawCell(picture, image.Pt(margin+x*cellWidth, margin+y*cellHeight), cell)
			}
		}
	}
	return picture
}

func (r *renderer) drawCell(picture *image.RGBA, at image.Point, cell *cellbuf.Cell) {
	var fg, bg color.Color = foreground, background
	if cell.Style.Fg != nil {
		fg = cell.Style.Fg
	}
	if cell.Style.Bg != nil {
		bg = cell.Style.Bg
	}
	if cell.Style.Attrs&cellbuf.FaintAttr != 0 {
		fg = faint
	}
	if cell.Style.Attrs&cellbuf.ReverseAttr != 0 {
		fg, bg = bg, fg
	}

	face := r.regular
	if cell.Style.Attrs&cellbuf.BoldAttr != 0 {
		face = r.bold
	}
	if _, found := face.GlyphAdvance(cell.Rune); !found {
		face = r.fallback
	}

	box := image.Rect(0, 0, cell.Width*cellWidth, cellHeight).Add(at)
	draw.Draw(picture, box, image.NewUniform(bg), image.Point{}, draw.Src)
	pen := font.Drawer{Dst: picture, Src: image.NewUniform(fg), Face: face, Dot: fixed.P(at.X, at.Y+baseline)}
	pen.DrawString(cell.String())
}
