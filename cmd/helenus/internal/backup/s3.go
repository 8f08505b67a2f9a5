package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// S3Options say how to reach an S3-compatible store. No setting or credential is taken from any other source.
type S3Options struct {
	Endpoint string // a URL
	// Region may be "". The client then asks the store for it.
	Region string
	// SessionToken is only needed for temporary keys.
	AccessKey, SecretKey, SessionToken string
	// VirtualHost puts the bucket's name into the host name instead of the URL's path. If VirtualHost is false, the name goes into the
	// host name only for S3 providers that are known to expect it there.
	VirtualHost bool
	transport   http.RoundTripper // for tests
}

// An object is uploaded in at most maxParts parts of at least minPart bytes. One part is in memory at a time.
const (
	minPart  = 16 << 20
	maxParts = 10000
)

// abortTime is how long a cancelled upload may take to remove its parts.
const abortTime = 20 * time.Second

// bucket is a Store below a prefix of an S3 bucket.
type bucket struct {
	client       *minio.Client
	name, prefix string
}

func openBucket(location string, o S3Options) (Store, error) {
	name, prefix, _ := strings.Cut(strings.TrimRight(location, "/")+"/", "/")
	u, err := url.Parse(o.Endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.Trim(u.Path, "/") != "" {
		return nil, errors.New("an S3 store needs --s3-endpoint or AWS_ENDPOINT_URL, in the form https://HOST[:PORT]")
	}
	if o.AccessKey == "" || o.SecretKey == "" {
		return nil, errors.New("an S3 store needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	lookup := minio.BucketLookupAuto
	if o.VirtualHost {
		// Set a default region, because the library would otherwise ask for it with a path-style request.
		lookup, o.Region = minio.BucketLookupDNS, cmp.Or(o.Region, "us-east-1")
	}
	client, err := minio.New(u.Host, &minio.Options{
		BucketLookup: lookup, Transport: o.transport,
		Creds: credentials.NewStaticV4(o.AccessKey, o.SecretKey, o.SessionToken), Secure: u.Scheme == "https", Region: o.Region,
	})
	return &bucket{client, name, prefix}, err
}

// explain adds the URL of the object to an error from S3.
func (b *bucket) explain(key string, err error) error {
	if err == nil {
		return nil
	}
	if minio.ToErrorResponse(err).Code == "NoSuchKey" {
		err = fs.ErrNotExist
	}
	return fmt.Errorf("s3://%s/%s%s: %w", b.name, b.prefix, key, err)
}

// Put implements Store. Each uploaded piece carries its MD5 sum in a signed header, and S3 checks the data against that sum.
func (b *bucket) Put(ctx context.Context, key string, size int64, r io.Reader) error {
	if size > minPart {
		return b.explain(key, b.putParts(ctx, b.prefix+key, size, r))
	}
	_, err := b.client.PutObject(ctx, b.name, b.prefix+key, r, size, minio.PutObjectOptions{SendContentMd5: true, DisableContentSha256: true})
	return b.explain(key, err)
}

// putParts uploads an object in several parts. It does not use PutObject for this, because PutObject reads the whole object into memory
// when the store is Google's.
func (b *bucket) putParts(ctx context.Context, object string, size int64, r io.Reader) (err error) {
	core := minio.Core{Client: b.client}
	// Keep this context alive for a while after a cancellation, so that a cancelled backup still learns the id of its upload and can abort
	// it.
	tidying, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(abortTime, cancel) })()
	id, err := core.NewMultipartUpload(tidying, b.name, object, minio.PutObjectOptions{})
	if err != nil {
		return err
	}
	defer func() {
		if err == nil {
			return
		}
		if failed := core.AbortMultipartUpload(tidying, b.name, object, id); failed != nil {
			err = fmt.Errorf("%w; its parts stay in the bucket: %w", err, failed)
		}
	}()
	var parts []minio.CompletePart
	for buf := make([]byte, max(minPart, size/maxParts+1)); size > 0; size -= int64(len(buf)) {
		buf = buf[:min(int64(len(buf)), size)]
		if _, err := io.ReadFull(r, buf); err != nil {
			return err
		}
		sum := md5.Sum(buf)
		part, err := core.PutObjectPart(ctx, b.name, object, id, len(parts)+1, bytes.NewReader(buf), int64(len(buf)),
			minio.PutObjectPartOptions{Md5Base64: base64.StdEncoding.EncodeToString(sum[:]), DisableContentSha256: true})
		if err != nil {
			return err
		}
		parts = append(parts, minio.CompletePart{PartNumber: len(parts) + 1, ETag: part.ETag})
	}
	_, err = core.CompleteMultipartUpload(ctx, b.name, object, id, parts, minio.PutObjectOptions{})
	return err
}

// Get implements Store.
func (b *bucket) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	core := minio.Core{Client: b.client}
	r, first, _, err := core.GetObject(ctx, b.name, b.prefix+key, minio.GetObjectOptions{})
	if err != nil {
		return nil, b.explain(key, err)
	}
	return &download{ReadCloser: r, from: func(offset int64) (io.ReadCloser, error) {
		var o minio.GetObjectOptions
		if offset > 0 {
			if err := errors.Join(o.SetRange(offset, 0), o.SetMatchETag(first.ETag)); err != nil {
				return nil, err
			}
		}
		r, rest, _, err := core.GetObject(ctx, b.name, b.prefix+key, o)
		if err == nil && rest.Size != first.Size-offset {
			err = errors.Join(errors.New("the store cannot continue a download"), r.Close())
		}
		return r, b.explain(key, err)
	}}, nil
}

// maxStalls is how many times in a row a download may break off without having received a byte.
const maxStalls = 5

// download reads an S3 object. If the connection breaks, it resumes at the same offset.
type download struct {
	io.ReadCloser
	from   func(offset int64) (io.ReadCloser, error)
	offset int64
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (int, error) {
	for stalls := 0; ; stalls++ {
		n, err := d.ReadCloser.Read(p)
		if d.offset += int64(n); err == nil || errors.Is(err, io.EOF) || stalls == maxStalls {
			return n, err
		}
		next, failed := d.from(d.offset)
		if failed != nil {
			return n, errors.Join(err, failed)
		}
		// The old connection is already broken, so its error does not matter.
		_ = d.Close()
		if d.ReadCloser = next; n > 0 {
			return n, nil
		}
	}
}

// List implements Store.
func (b *bucket) List(ctx context.Context, folder string) (map[string]int64, error) {
	sizes := map[string]int64{}
	for o := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + folder + "/", Recursive: true}) {
		if o.Err != nil {
			return nil, b.explain(folder, o.Err)
		}
		sizes[strings.TrimPrefix(o.Key, b.prefix)] = o.Size
	}
	return sizes, ctx.Err()
}

// Delete implements Store.
func (b *bucket) Delete(ctx context.Context, key string) error {
	return b.explain(key, b.client.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{}))
}
