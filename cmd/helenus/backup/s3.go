package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// S3Options say how to reach an S3-compatible store. Nothing is looked up anywhere else.
type S3Options struct {
	Endpoint string // a URL
	Region   string // "" asks the store
	// SessionToken is only needed for temporary keys.
	AccessKey, SecretKey, SessionToken string
}

// An object is uploaded in at most maxParts parts of at least minPart bytes. One part is in memory at a time.
const (
	minPart  = 16 << 20
	maxParts = 10000
)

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
	client, err := minio.New(u.Host, &minio.Options{
		Creds: credentials.NewStaticV4(o.AccessKey, o.SecretKey, o.SessionToken), Secure: u.Scheme == "https", Region: o.Region,
	})
	return &bucket{client, name, prefix}, err
}

// explain adds the key to an error of the store.
func (b *bucket) explain(key string, err error) error {
	if err == nil {
		return nil
	}
	if minio.ToErrorResponse(err).Code == "NoSuchKey" {
		err = fs.ErrNotExist
	}
	return fmt.Errorf("s3://%s/%s%s: %w", b.name, b.prefix, key, err)
}

// Put implements Store. The store checks each part against its MD5 sum, which is signed.
func (b *bucket) Put(ctx context.Context, key string, size int64, r io.Reader) error {
	_, err := b.client.PutObject(ctx, b.name, b.prefix+key, r, size, minio.PutObjectOptions{
		SendContentMd5: true, DisableContentSha256: true, PartSize: uint64(max(minPart, size/maxParts+1)),
	})
	return b.explain(key, err)
}

// Get implements Store.
func (b *bucket) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	r, _, _, err := minio.Core{Client: b.client}.GetObject(ctx, b.name, b.prefix+key, minio.GetObjectOptions{})
	return r, b.explain(key, err)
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
