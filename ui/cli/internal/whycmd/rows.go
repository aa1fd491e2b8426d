package whycmd

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"dlock/inspect"
	"dlock/inspect/lockrows"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/words"
)

// rowReader reads lock rows beside the polls. It has its own connection, so that a slow scan does not
// look like an outage.
type rowReader struct {
	running sync.WaitGroup
	busy    atomic.Bool
	rows    diagnosis.LockRows
}

// start does nothing for a store without tables. Call it once the polls are connected, so that it
// cannot take their last connection.
func (r *rowReader) start(ctx context.Context, f *cmdutil.Factory, keys []string, limit time.Duration) {
	syntax := stores.Of(f.Settings.Store()).SQL
	if syntax == 0 {
		return
	}
	request := lockrows.Request{Globs: f.Settings.Look.Match, Mute: f.Settings.Mute, Limit: limit}
	if len(keys) > 0 {
		request = lockrows.Request{Key: keys[0], Limit: limit}
	}
	server, err := f.Settings.OpenStore(true)
	if err != nil {
		r.rows.Result = &lockrows.Result{Syntax: syntax, Err: err}
		return
	}
	r.rows.Client = lockrows.Client{
		Addr:      server.Describe().Addr,
		User:      f.Settings.ReleaseAccess().User,
		Tunnelled: f.Settings.Tunnel != nil,
	}

	secrets := f.Settings.Secrets()
	redact := func(err *error) {
		if *err != nil && secrets.Redact((*err).Error()) != (*err).Error() {
			*err = errors.New(secrets.Redact((*err).Error()))
		}
	}

	r.busy.Store(true)
	r.running.Go(func() {
		defer r.busy.Store(false)
		defer server.Close()
		result := lockrows.Watch(ctx, server.(lockrows.Server), syntax, request)
		redact(&result.Err)
		for i := range result.Tables {
			redact(&result.Tables[i].Err)
		}
		r.rows.Result = result
	})
}

// wait returns what was read.
func (r *rowReader) wait() diagnosis.LockRows {
	r.running.Wait()
	return r.rows
}

// mostRowAnswers bounds the full answers for rows that share the key that the user has given.
const mostRowAnswers = 3

// table prints the answer for a key that names a table or a row.
func (p printer) table() {
	s := p.survey
	w := p.writer()
	rows := s.Rows.Suspects()
	for _, t := range s.Rows.Tables[:min(len(s.Rows.Tables), mostRowAnswers)] {
		if len(t.Rows) == 0 && (len(rows) == 0 || t.Unread != lockrows.WasRead) {
			p.headline(w.ExplainTable(t), output.Bold)
		}
	}

	isOneKey := len(rows) > 0 && rows[0].Key == s.Keys[0] && rows[len(rows)-1].Key == s.Keys[0]
	if len(rows) != 1 && !isOneKey {
		p.rows()
		return
	}
	for _, row := range rows[:min(len(rows), mostRowAnswers)] {
		answer := w.ExplainRow(row)
		p.headline(answer.Sentence, output.Bold)
		p.page.Line("")
		for _, f := range answer.Evidence {
			p.page.Prose(f.Topic.Label(), f.Text, output.Plain)
		}
		p.page.Line("")
		p.step(answer.Steps[0])
	}
	if len(rows) > mostRowAnswers {
		p.headline("-o json has "+words.Plural(len(rows)-mostRowAnswers, "more row", "more rows")+" of this name.",
			output.Plain)
	}
}

// rows prints the rows that stayed held, if any.
func (p printer) rows() {
	if len(p.survey.Rows.Suspects()) == 0 {
		return
	}
	list := p.survey.RowList(p.writer())
	if p.page.Len() == 0 && p.survey.Asked == nil {
		list.Title = p.survey.Headline() + " " + list.Title
	}
	p.headline(list.Title, output.Bold)
	p.page.Line("")
	p.indented(rowTable(list.Lines))
	if list.Omitted > 0 {
		p.page.Paragraph(tableIndent, "and "+words.Plural(list.Omitted, "more row", "more rows")+", which -o json lists")
	}
	p.page.Line("")
	p.step(list.Step)
}

func (p printer) tablesRead() {
	read := p.survey.TablesRead(p.writer())
	if read != "" {
		p.page.Line("")
		p.page.Paragraph(0, read)
	}
}

// jsonRow has the lock columns of a suspect that is a row.
type jsonRow struct {
	Table       string  `json:"table"`
	Holder      *string `json:"holder"`
	Acquired    *string `json:"acquired"`
	Expires     *string `json:"expires"`
	AgeMS       *int64  `json:"age_ms"`
	TTLMS       *int64  `json:"ttl_ms"`
	UnchangedMS int64   `json:"unchanged_ms"`
	Update      *string `json:"update"`
}

type jsonTable struct {
	document.Key
	Read        bool    `json:"read"`
	Reason      *string `json:"reason"`
	Held        *int    `json:"held"`
	Truncated   bool    `json:"truncated"`
	ExpiryAsUTC bool    `json:"expiry_as_utc"`
}

// addRows adds the tables and their rows to a document that has the locks of sessions.
func (doc *jsonAnswer) addRows(s *diagnosis.Survey, w diagnosis.Writer) {
	if s.Rows.Result == nil {
		return
	}
	var verdicts []jsonVerdict
	for _, t := range s.Rows.Tables {
		table := jsonTable{
			Key:         document.KeyOf(t.Key),
			Read:        t.Unread == lockrows.WasRead,
			Reason:      orNull(string(diagnosis.WhyUnread(t))),
			Truncated:   t.Truncated,
			ExpiryAsUTC: t.ExpiryAsUTC,
		}
		if table.Read {
			table.Held = &t.Held
		}
		doc.Tables = append(doc.Tables, table)
		for _, row := range t.Rows {
			answer := w.ExplainRow(row)
			v := jsonVerdict{
				Key:      document.KeyOf(row.Key),
				Status:   string(inspect.StatusHeld),
				Text:     string(answer.Sentence),
				Evidence: newEvidence(answer),
			}
			if row.ExpiredIfUTC {
				v.Status = string(inspect.StatusUnknown)
			}
			v.jsonSteps = newSteps(answer.Steps...)
			v.Row = &jsonRow{
				Table:       *table.Value,
				Holder:      orNull(row.Holder),
				Acquired:    orNull(row.Since),
				Expires:     orNull(row.Expiry),
				AgeMS:       milliseconds(row.Age),
				TTLMS:       milliseconds(row.TTL),
				UnchangedMS: row.Unchanged.Milliseconds(),
				Update:      orNull(row.Update),
			}
			doc.Suspects = append(doc.Suspects, v)
			verdicts = append(verdicts, v)
		}
	}

	if !s.NamesTable() {
		return
	}
	asked := &doc.Verdicts[0]
	t := s.Rows.Tables[0]
	asked.Text = string(w.ExplainTable(t))
	asked.jsonSteps = newSteps()
	asked.Evidence = nil
	asked.Figures = nil
	switch {
	case len(verdicts) == 1:
		*asked = verdicts[0]
	case len(verdicts) > 1:
		asked.Status = string(inspect.StatusHeld)
		asked.Text = string(s.RowsSentence())
	case t.Unread != lockrows.WasRead && t.Unread != lockrows.NoLockColumns:
		asked.Status = string(inspect.StatusUnknown)
	case t.Held > 0:
		asked.Status = string(inspect.StatusHeld)
	}
}

func orNull(s string) *string {
	if s == "" {
		return nil
	}
	readable, _ := document.Bytes(s)
	return &readable
}

func milliseconds(d *time.Duration) *int64 {
	if d == nil {
		return nil
	}
	return new(d.Milliseconds())
}
