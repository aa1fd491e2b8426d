// Screencast draws terminal screens, as "tmux capture-pane -e" prints them, into a picture.
//
//	go run . -size 100x30 OUT.gif SCREEN...
//	go run . -size 120x30 OUT.png SCREEN
//
// The script "record" beside this file makes the screens.
package main

import (
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/gif"
	"image/png"
	"io"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// frameDelay is the interval at which "record" captures screens, in hundredths of a second.
const frameDelay = 50

func main() {
	log.SetFlags(0)
	size := flag.String("size", "100x30", "columns and rows of the screens")
	fonts := flag.String("fonts", "/usr/share/fonts/truetype/dejavu", "folder with the DejaVu fonts")
	flag.Parse()
	if flag.NArg() < 2 {
		log.Fatal("usage: screencast [-size WxH] [-fonts FOLDER] OUT.gif|OUT.png SCREEN...")
	}
	if err := run(*size, *fonts, flag.Arg(0), flag.Args()[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(size, fonts, out string, screens []string) error {
	var cols, rows int
	if _, err := fmt.Sscanf(size, "%dx%d", &cols, &rows); err != nil {
		return fmt.Errorf("-size %s: want columns and rows, as in 100x30", size)
	}
	r, err := newRenderer(fonts, cols, rows)
	if err != nil {
		return err
	}

	var frames []*image.RGBA
	for _, name := range screens {
		screen, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		frames = append(frames, r.render(string(screen)))
	}

	f, err := os.Create(out)
	if err != nil {
		return err
	}
	if filepath.Ext(out) == ".png" {
		err = png.Encode(f, frames[0])
	} else {
		err = encodeGIF(f, frames)
	}
	if err != nil {
		f.Close()
		return err
	}
	return f.Close()
}

// encodeGIF stores only the pixels that differ from the previous frame, which keeps the file small.
func encodeGIF(w io.Writer, frames []*image.RGBA) error {
	palette := append(color.Palette{color.Transparent}, commonColors(frames, 255)...)
	indexes := map[color.RGBA]uint8{}
	var animation gif.GIF
	previous := image.NewRGBA(frames[0].Rect)
	for _, frame := range frames {
		changes := image.NewPaletted(frame.Rect, palette)
		for y := range frame.Rect.Dy() {
			for x := range frame.Rect.Dx() {
				c := frame.RGBAAt(x, y)
				if c == previous.RGBAAt(x, y) {
					continue
				}
				index, known := indexes[c]
				if !known {
					index = uint8(1 + palette[1:].Index(c))
					indexes[c] = index
				}
				changes.SetColorIndex(x, y, index)
			}
		}
		draw.Draw(previous, frame.Rect, frame, image.Point{}, draw.Src)
		animation.Image = append(animation.Image, changes)
		animation.Delay = append(animation.Delay, frameDelay)
		animation.Disposal = append(animation.Disposal, gif.DisposalNone)
	}
	return gif.EncodeAll(w, &animation)
}

// commonColors returns the n colors that cover most pixels. It merges similar shades, or the
// smoothed edges of white text would take the places of rare colors.
func commonColors(frames []*image.RGBA, n int) (palette color.Palette) {
	pixels := map[color.RGBA]int{}
	for _, frame := range frames {
		for p := range slices.Chunk(frame.Pix, 4) {
			pixels[color.RGBA{p[0] &^ 7, p[1] &^ 7, p[2] &^ 7, p[3]}]++
		}
	}
	colors := slices.SortedFunc(maps.Keys(pixels), func(a, b color.RGBA) int { return pixels[b] - pixels[a] })
	for _, c := range colors[:min(n, len(colors))] {
		palette = append(palette, c)
	}
	return palette
}
