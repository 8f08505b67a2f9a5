package dashboards

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/textparse"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"
)

// store holds scraped series for the engine, by their labels.
type store map[string]promql.Series

// add parses a scrape as Prometheus does.
func (s store) add(t *testing.T, body []byte, instance string, at time.Time) {
	for p := textparse.NewPromParser(body, labels.NewSymbolTable(), false); ; {
		entry, err := p.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if check(t, err); entry != textparse.EntrySeries {
			continue
		}
		var l labels.Labels
		p.Labels(&l)
		_, _, value := p.Series()
		l = labels.NewBuilder(l).Set("job", "cassandra").Set("instance", instance).Labels()
		points := s[l.String()].Floats
		if len(points) > 0 && points[len(points)-1].T == at.UnixMilli() {
			t.Errorf("%v comes twice", l)
		}
		s[l.String()] = promql.Series{Metric: l, Floats: append(points, promql.FPoint{T: at.UnixMilli(), F: value})}
	}
}

func (s store) Querier(_, _ int64) (storage.Querier, error) {
	return querier{storage.NoopQuerier(), s}, nil
}

type querier struct {
	storage.Querier
	store store
}

func (q querier) Select(_ context.Context, _ bool, _ *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	found := &seriesSet{}
	for _, s := range q.store {
		if !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(s.Metric.Get(m.Name)) }) {
			found.list = append(found.list, s)
		}
	}
	return found
}

type seriesSet struct {
	list []promql.Series
	read int
}

func (s *seriesSet) Next() bool                      { s.read++; return s.read <= len(s.list) }
func (s *seriesSet) At() storage.Series              { return promql.NewStorageSeries(s.list[s.read-1]) }
func (*seriesSet) Err() error                        { return nil }
func (*seriesSet) Warnings() annotations.Annotations { return nil }
