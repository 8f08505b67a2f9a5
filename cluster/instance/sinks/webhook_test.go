package sinks

import (
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/feed"
)

func TestAnswersOfWebhook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, x := range []struct {
			status      int
			after, want string
		}{
			{204, "5", "taken"}, {413, "5", "refused"}, {500, "", "failed"}, {503, "soon", "failed"}, {429, "", "0s"}, {429, "-1", "0s"}, {429, "7", "7s"},
			{503, "999999", "1h0m0s"}, {503, time.Now().Add(time.Minute).UTC().Format(http.TimeFormat), "1m0s"},
		} {
			got, err := "failed", errorOf(&http.Response{StatusCode: x.status, Header: http.Header{"Retry-After": {x.after}}})
			if busy, ok := errors.AsType[*feed.Busy](err); ok {
				got = busy.Wait.String()
			} else if _, ok := errors.AsType[*feed.Refusal](err); ok {
				got = "refused"
			} else if err == nil {
				got = "taken"
			}
			if got != x.want {
				t.Errorf("%+v: %s", x, got)
			}
		}
	})
}
