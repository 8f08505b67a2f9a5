package objectstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"
)

// fetcher gets credentials from one source.
type fetcher = func(*credentials.CredContext) (credentials.Value, error)

// awsCredentials chooses the first source of credentials that is configured, in the order of AWS's tools. The library's own chain is not
// used: after a failure it would go on to another identity, and at last send requests without any.
func awsCredentials(region string) (*credentials.Credentials, error) {
	id, secret := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY")
	if (id == "") != (secret == "") {
		return nil, errors.New("an S3 store needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY together, or neither")
	} else if id != "" {
		return credentials.NewStaticV4(id, secret, os.Getenv("AWS_SESSION_TOKEN")), nil
	}
	from := func(source string, f fetcher) (*credentials.Credentials, error) {
		return credentials.New(&renewed{source: source, fetch: f}), nil
	}
	if os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "" {
		return from("the web identity", (&credentials.IAM{Endpoint: stsEndpoint(region)}).RetrieveWithCredContext)
	}
	name := cmp.Or(os.Getenv("AWS_PROFILE"), "default")
	if f, err := profileSource(name, region, 0); err != nil {
		return nil, fmt.Errorf("the AWS profile %s: %w", name, err)
	} else if f != nil {
		return from("the profile "+name, f)
	}
	source, f, err := machineRole()
	if err != nil {
		return nil, err
	}
	return from(source, f)
}

// machineRole returns the source for the role of the container, or else for that of the instance.
func machineRole() (source string, f fetcher, err error) {
	// These services are on the machine itself, so no proxy may get the requests.
	role := &credentials.IAM{Client: &http.Client{Transport: new(http.Transport), Timeout: 5 * time.Second}}
	switch {
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")+os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
		return "the container's role", role.RetrieveWithCredContext, nil
	case strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return "", nil, errors.New("an S3 store needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile, a web identity or a role")
	}
	role.Endpoint = strings.TrimRight(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	return "the instance's role, as neither AWS_ACCESS_KEY_ID nor a profile is set", role.RetrieveWithCredContext, nil
}

// stsEndpoint returns the URL of the service that gives out the credentials of roles.
func stsEndpoint(region string) string {
	switch given := os.Getenv("AWS_ENDPOINT_URL_STS"); {
	case given != "" || region == "":
		return cmp.Or(given, credentials.DefaultSTSRoleEndpoint)
	case strings.HasPrefix(region, "cn-"):
		return "https://sts." + region + ".amazonaws.com.cn"
	}
	return "https://sts." + region + ".amazonaws.com"
}

// readProfile returns the entries of a profile from both of AWS's files. Only the default profile may be missing.
func readProfile(name string) (map[string]string, error) {
	home, _ := os.UserHomeDir() // without a home, only the variables name files
	entries, found := map[string]string{}, name == "default"
	for _, x := range [][2]string{{"AWS_CONFIG_FILE", "config"}, {"AWS_SHARED_CREDENTIALS_FILE", "credentials"}} {
		file, err := ini.Load(cmp.Or(os.Getenv(x[0]), filepath.Join(cmp.Or(home, "/"), ".aws", x[1])))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if _, unread := errors.AsType[*fs.PathError](err); unread {
			return nil, err
		} else if err != nil { // the error would quote a line, which may hold a secret
			return nil, fmt.Errorf("the %s file cannot be parsed", x[1])
		}
		for _, title := range []string{name, "profile " + name} {
			if file.HasSection(title) {
				maps.Copy(entries, file.Section(title).KeysHash())
				found = true
			}
		}
	}
	if !found {
		return nil, errors.New("there is no such profile")
	}
	return entries, nil
}

// maxRoles limits a chain of profiles, which may form a circle.
const maxRoles = 5

// profileSource returns the source that a profile names, or nil if it names none. The library reads keys, single sign-on and
// credential_process from a profile, but would ignore its role.
func profileSource(name, region string, depth int) (fetcher, error) {
	p, err := readProfile(name)
	own := (&credentials.FileAWSCredentials{Profile: name}).RetrieveWithCredContext
	region = cmp.Or(region, p["region"])
	var base fetcher
	switch {
	case err != nil || p["role_arn"]+p["aws_access_key_id"]+p["aws_secret_access_key"]+p["credential_process"]+p["sso_session"]+p["sso_start_url"] == "":
		return nil, err
	case p["role_arn"] == "":
		return own, nil
	case p["mfa_serial"] != "":
		return nil, errors.New("mfa_serial is not supported")
	case p["web_identity_token_file"] != "":
		web := &credentials.IAM{Endpoint: stsEndpoint(region)}
		web.EKSIdentity.TokenFile, web.EKSIdentity.RoleARN, web.EKSIdentity.RoleSessionName = p["web_identity_token_file"], p["role_arn"], p["role_session_name"]
		return web.RetrieveWithCredContext, nil
	case p["credential_source"] == "Ec2InstanceMetadata", p["credential_source"] == "EcsContainer":
		_, base, err = machineRole()
	case p["source_profile"] == name:
		base = own
	case p["source_profile"] != "" && depth < maxRoles:
		base, err = profileSource(p["source_profile"], region, depth+1)
	}
	if base == nil {
		return nil, cmp.Or(err, errors.New("its role_arn has no source of credentials"))
	}
	return func(cc *credentials.CredContext) (credentials.Value, error) {
		v, err := base(cc)
		if err != nil {
			return v, err
		}
		return (&credentials.STSAssumeRole{STSEndpoint: stsEndpoint(region), Options: credentials.STSAssumeRoleOptions{
			AccessKey: v.AccessKeyID, SecretKey: v.SecretAccessKey, SessionToken: v.SessionToken, Location: cmp.Or(region, "us-east-1"),
			RoleARN: p["role_arn"], RoleSessionName: cmp.Or(p["role_session_name"], "helenus"), ExternalID: p["external_id"],
		}}).RetrieveWithCredContext(cc)
	}, nil
}

// rereadAfter is how long credentials without an expiry are used. Another program may keep temporary keys fresh in a profile.
const rereadAfter = time.Minute

// renewed is a credentials.Provider that asks its source again before the credentials expire. The library calls it under a lock.
type renewed struct {
	credentials.Expiry
	source string
	fetch  fetcher
}

// Retrieve implements credentials.Provider.
func (r *renewed) Retrieve() (credentials.Value, error) { return r.RetrieveWithCredContext(nil) }

// RetrieveWithCredContext implements credentials.Provider.
func (r *renewed) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	v, err := r.fetch(cc)
	if err != nil || v.AccessKeyID == "" {
		return v, fmt.Errorf("getting credentials from %s: %w", r.source, cmp.Or(err, errors.New("it has given no key")))
	}
	if v.Expiration.IsZero() {
		r.SetExpiration(time.Now().Add(rereadAfter), 0)
	} else {
		r.SetExpiration(v.Expiration, credentials.DefaultExpiryWindow)
	}
	return v, nil
}
