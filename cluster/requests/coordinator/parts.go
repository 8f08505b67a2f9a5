package coordinator

import (
	"context"

	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// replyRanges appends a replica's reply to a read of several ranges (Within) that uses no index. It reads the ranges one after the other,
// and joins the results into one answer.
func replyRanges(ctx context.Context, r Replica, dst []byte, rd *request.Read, kind byte) ([]byte, error) {
	chain := answer.NewChain(rd)
	var b []byte
	for chain.Left() > 0 {
		var err error
		if b, err = Reply(ctx, r, b[:0], chain.Read(0), kind); err == nil {
			err = chain.Add(b)
		}
		if err != nil {
			return dst, err
		}
	}
	if len(dst) == 0 {
		return chain.Bytes(), nil
	}
	return append(dst, chain.Bytes()...), nil
}
