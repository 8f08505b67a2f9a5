package objectstore

import (
	"bytes"
	"cmp"
	"context"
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
	"github.com/minio/minio-go/v7/pkg/encrypt"
)

// S3Options say how to reach an S3-compatible store.
type S3Options struct {
	Endpoint string // a URL
	// Region may be "". The client then asks the store for it.
	Region string
	// Encryption asks the store to encrypt new objects: "AES256", "aws:kms", or "" for the bucket's default. KMSKey names a key for "aws:kms".
	Encryption, KMSKey string
	// VirtualHost puts the bucket's name into the host name instead of the URL's path. If VirtualHost is false, the name goes into the
	// host name only for S3 providers that are known to expect it there.
	VirtualHost bool
	transport   http.RoundTripper // for tests
}

// abortTime is how long a cancelled upload may take to remove its parts.
const abortTime = 20 * time.Second

// bucket is a Store below a prefix of an S3 bucket.
type bucket struct {
	retrier
	client       minio.Core
	encryption   encrypt.ServerSide // may be nil
	name, prefix string
}

func openBucket(name, prefix string, options Options) (Store, error) {
	o := options.S3
	u, err := url.Parse(o.Endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.Trim(u.Path, "/") != "" {
		return nil, errors.New("an S3 store needs --s3-endpoint or AWS_ENDPOINT_URL, in the form https://HOST[:PORT]")
	}
	keys, err := awsCredentials(o.Region)
	if err != nil {
		return nil, err
	}
	lookup := minio.BucketLookupAuto
	if o.VirtualHost {
		// Set a default region, because the library would otherwise ask for it with a path-style request.
		lookup, o.Region = minio.BucketLookupDNS, cmp.Or(o.Region, "us-east-1")
	}
	client, err := minio.NewCore(u.Host, &minio.Options{
		BucketLookup: lookup, Transport: o.transport,
		Creds: keys, Secure: u.Scheme == "https", Region: o.Region,
	})
	if err != nil {
		return nil, err
	}
	// The library would replace an endpoint of Amazon by a dual-stack one of its own choice, which a private network may not reach. Naming
	// an endpoint for acceleration is its only way to fix the host, and it refuses that for a bucket with a dot in its name. The global
	// endpoint does not serve all regions, so it still leads to the bucket's region.
	client.SetS3EnableDualstack(strings.Contains(u.Host, ".dualstack."))
	if u.Hostname() != "s3.amazonaws.com" && !strings.Contains(name, ".") {
		client.SetS3TransferAccelerate(u.Host)
	}
	b := &bucket{retrier: retrier{status: s3Status, waiting: options.Waiting}, client: *client, name: name, prefix: prefix}
	b.encryption, err = o.serverSide()
	return b, err
}

func (o *S3Options) serverSide() (encrypt.ServerSide, error) {
	switch {
	case o.Encryption == "aws:kms", o.Encryption == "" && o.KMSKey != "":
		return encrypt.NewSSEKMS(o.KMSKey, nil)
	case o.Encryption == "AES256" && o.KMSKey == "":
		return encrypt.NewSSE(), nil
	case o.Encryption == "":
		return nil, nil
	}
	return nil, errors.New("--s3-sse is AES256 or aws:kms, and only aws:kms takes --s3-sse-kms-key")
}

func s3Status(err error) int {
	answer := minio.ToErrorResponse(err)
	if answer.Code == "SlowDown" || answer.Code == "InternalError" || answer.Code == "RequestTimeout" { // these come with 200 or 400 too
		return http.StatusServiceUnavailable
	}
	return answer.StatusCode
}

// explain adds the URL of the object to an error from S3.
func (b *bucket) explain(key string, err error) error {
	if err == nil {
		return nil
	}
	switch answer, _ := errors.AsType[minio.ErrorResponse](err); answer.Code {
	case "NoSuchKey":
		err = fs.ErrNotExist
	case "InvalidObjectState":
		err = ErrArchived
	default:
		err = markRefusal(answer.StatusCode, err)
	}
	return fmt.Errorf("s3://%s/%s%s: %w", b.name, b.prefix, key, err)
}

// Put implements Store. Each uploaded piece carries its MD5 sum in a signed header, and S3 checks the data against that sum.
func (b *bucket) Put(ctx context.Context, key string, size int64, r io.Reader) error {
	if size > minPart {
		return b.explain(key, b.putParts(ctx, b.prefix+key, size, r))
	}
	return b.explain(key, b.eachPart(ctx, size, r, func(_ int, whole, sum []byte) error {
		_, err := b.client.PutObject(ctx, b.name, b.prefix+key, bytes.NewReader(whole), size, base64.StdEncoding.EncodeToString(sum), "",
			minio.PutObjectOptions{DisableContentSha256: true, ServerSideEncryption: b.encryption})
		return err
	}))
}

// putParts uploads an object in several parts. It does not use PutObject for this, because PutObject reads the whole object into memory
// when the store is Google's.
func (b *bucket) putParts(ctx context.Context, object string, size int64, r io.Reader) (err error) {
	// Keep this context alive for a while after a cancellation, so that a cancelled backup still learns the id of its upload and can abort
	// it.
	tidying, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(abortTime, cancel) })()
	var id string
	err = b.do(ctx, func() (err error) {
		id, err = b.client.NewMultipartUpload(tidying, b.name, object, minio.PutObjectOptions{ServerSideEncryption: b.encryption})
		return err
	})
	if err != nil {
		return err
	}
	defer func() {
		if err == nil {
			return
		}
		if failed := b.client.AbortMultipartUpload(tidying, b.name, object, id); failed != nil {
			err = fmt.Errorf("%w; its parts stay in the bucket: %w", err, failed)
		}
	}()
	var parts []minio.CompletePart
	if err := b.eachPart(ctx, size, r, func(number int, part, sum []byte) error {
		stored, err := b.client.PutObjectPart(ctx, b.name, object, id, number+1, bytes.NewReader(part), int64(len(part)),
			minio.PutObjectPartOptions{Md5Base64: base64.StdEncoding.EncodeToString(sum), DisableContentSha256: true})
		parts = append(parts[:number], minio.CompletePart{PartNumber: number + 1, ETag: stored.ETag})
		return err
	}); err != nil {
		return err
	}
	return b.do(ctx, func() error {
		_, err := b.client.CompleteMultipartUpload(ctx, b.name, object, id, parts, minio.PutObjectOptions{})
		return err
	})
}

// Get implements Store.
func (b *bucket) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	get := func(o minio.GetObjectOptions) (r io.ReadCloser, info minio.ObjectInfo, err error) {
		err = b.do(ctx, func() (err error) {
			r, info, _, err = b.client.GetObject(ctx, b.name, b.prefix+key, o)
			return err
		})
		return r, info, err
	}
	r, first, err := get(minio.GetObjectOptions{})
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
		r, rest, err := get(o)
		if err == nil && rest.Size != first.Size-offset {
			err = errors.Join(errors.New("the store cannot continue a download"), r.Close())
		}
		return r, b.explain(key, err)
	}}, nil
}

// List implements Store.
func (b *bucket) List(ctx context.Context, folder string) (map[string]Object, error) {
	objects := map[string]Object{}
	return objects, b.explain(folder, b.do(ctx, func() error {
		clear(objects)
		for o := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + folder + "/", Recursive: true}) {
			if o.Err != nil {
				return o.Err
			}
			// Amazon's GLACIER_IR and Google's ARCHIVE can be read at once.
			objects[strings.TrimPrefix(o.Key, b.prefix)] = Object{o.Size, o.StorageClass == "GLACIER" || o.StorageClass == "DEEP_ARCHIVE"}
		}
		return ctx.Err()
	}))
}

// Delete implements Store.
func (b *bucket) Delete(ctx context.Context, key string) error {
	// Google's store reports a missing object, which Amazon's does not.
	return unlessMissing(b.explain(key, b.do(ctx, func() error { return b.client.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{}) })))
}
