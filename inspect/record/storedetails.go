package record

import "dlock/inspect"

// asStoreDetails encodes the lock details that stores other than Redis report. nil is an empty list.
var asStoreDetails = codec[*inspect.Told]{
	same:  (*inspect.Told).Equal,
	write: (*encoder).storeDetails,
	read:  (*state).readStoreDetails,
}

func (*encoder) storeDetails(o *line, t *inspect.Told) {
	o.open('[')
	if t != nil {
		o.text(t.Does)
		o.text(t.Refusal)
		for _, d := range t.Details {
			o.text(d.Label)
			o.text(d.Text)
		}
	}
	o.close(']')
}

func (*state) readStoreDetails(in *scanner) (t *inspect.Told) {
	in.list(func(n int) {
		switch text := in.text(); {
		case n == 0:
			t = &inspect.Told{Does: text}
		case n == 1:
			t.Refusal = text
		case n%2 == 0:
			t.Details = append(t.Details, inspect.Detail{Label: text})
		default:
			t.Details[len(t.Details)-1].Text = text
		}
	})
	return t
}
