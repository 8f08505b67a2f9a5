package encryption

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
)

// cloud stands in for the services that give out credentials, and for empty stores that note who calls them. Each credential of AWS is
// named after its source, has a number, and has expired when it is given out. So each request to the store must have a new one.
type cloud struct {
	mu      sync.Mutex // guards the rest
	issued  int
	callers []string
}

var callerOf = regexp.MustCompile(`(?:Credential=|Bearer |SharedKey |sig=)([\w-]+)|$`)

func (c *cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	const past = "2020-01-01T00:00:00Z"
	caller := callerOf.FindStringSubmatch(r.Header.Get("Authorization") + " " + r.URL.RawQuery)[1]
	issue := func(source string) string {
		c.issued++
		return fmt.Sprint(source, c.issued)
	}
	role := func(source string) {
		fmt.Fprintf(w, `{"Code": "Success", "AccessKeyId": %q, "SecretAccessKey": "s", "Token": "t", "Expiration": %q}`, issue(source), past)
	}
	switch path := r.URL.Path; {
	case r.FormValue("RoleArn") == "backups":
		fmt.Fprintf(w, `<%sResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><%[1]sResult><Credentials><AccessKeyId>%s</AccessKeyId>`+
			`<SecretAccessKey>s</SecretAccessKey><Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>`,
			r.FormValue("Action"), issue("role-of-"+caller+r.FormValue("WebIdentityToken")), past)
	case path == "/container" && r.Header.Get("Authorization") == "pod":
		role("container")
	case path == "/latest/api/token", path == "/latest/meta-data/iam/security-credentials/":
		fmt.Fprint(w, "word")
	case strings.HasSuffix(path, "/security-credentials/word") && r.Header.Get("X-Aws-Ec2-Metadata-Token") == "word":
		role("instance")
	case path == "/identity":
		fmt.Fprintf(w, `{"access_token": "managed", "expires_on": "%d", "token_type": "Bearer"}`, time.Now().Add(time.Hour).Unix())
	case strings.HasPrefix(path, "/bucket"):
		c.callers = append(c.callers, caller)
		fmt.Fprint(w, "<Listing></Listing>")
	default:
		http.Error(w, "no such identity", http.StatusForbidden)
	}
}

func (c *cloud) takeCallers() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	callers := slices.Compact(c.callers)
	c.issued, c.callers = 0, nil
	return strings.Join(callers, " ")
}

const profiles = `[profile keys]
aws_access_key_id = profile
aws_secret_access_key = s
[profile process]
credential_process = cat process.json
[profile role]
role_arn = backups
source_profile = keys
[profile web]
role_arn = backups
web_identity_token_file = token
[profile circle]
role_arn = backups
source_profile = around
[profile around]
role_arn = backups
source_profile = circle
`

// TestCredentials lists a store with each source of credentials. The variables send every search for credentials to the stand-in.
func TestCredentials(t *testing.T) {
	start.Isolated(t, func(t *testing.T) {
		s, c := newSite(t), new(cloud)
		plain, secure := httptest.NewServer(c), httptest.NewTLSServer(c)
		defer plain.Close()
		defer secure.Close()
		s.put("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
		s.put("profiles", profiles)
		s.put("token", "pod")
		s.put("process.json", `{"Version": 1, "AccessKeyId": "process", "SecretAccessKey": "s"}`)
		const always = "PATH=/bin:/usr/bin SSL_CERT_FILE=ca.pem AWS_REGION=here AWS_CONFIG_FILE=profiles AWS_SHARED_CREDENTIALS_FILE=none " +
			"AWS_ENDPOINT_URL=HTTP AWS_ENDPOINT_URL_STS=HTTP AWS_EC2_METADATA_SERVICE_ENDPOINT=HTTP " +
			"AZURE_STORAGE_SERVICE_ENDPOINT=TLS AZURE_TOKEN_CREDENTIALS=ManagedIdentityCredential IDENTITY_ENDPOINT=HTTP/identity IDENTITY_HEADER=h "
		for _, x := range []struct{ scheme, variables, callers, refusal string }{
			{"s3", "AWS_ACCESS_KEY_ID=static AWS_SECRET_ACCESS_KEY=s AWS_PROFILE=keys", "static", ""},
			{"s3", "AWS_PROFILE=keys", "profile", ""},
			{"s3", "AWS_PROFILE=process", "process", ""},
			{"s3", "AWS_PROFILE=role", `role-of-profile\d role-of-profile\d`, ""},
			{"s3", "AWS_PROFILE=web", `role-of-pod\d role-of-pod\d`, ""},
			{"s3", "AWS_WEB_IDENTITY_TOKEN_FILE=token AWS_ROLE_ARN=backups", `role-of-pod\d role-of-pod\d`, ""},
			{"s3", "AWS_CONTAINER_CREDENTIALS_FULL_URI=HTTP/container AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=token", `container\d container\d`, ""},
			{"s3", "", `instance\d instance\d`, ""},
			{"s3", "AWS_WEB_IDENTITY_TOKEN_FILE=token AWS_ROLE_ARN=other", "", "credentials from the web identity"},
			{"s3", "AWS_PROFILE=misspelt", "", "no such profile"},
			{"s3", "AWS_PROFILE=circle", "", "no source of credentials"},
			{"s3", "AWS_EC2_METADATA_DISABLED=true", "", "needs AWS_ACCESS_KEY_ID"},
			{"az", "", "managed", ""},
			{"az", "AZURE_STORAGE_ACCOUNT=account AZURE_STORAGE_KEY=a2V5", "account", ""},
			{"az", "AZURE_STORAGE_SERVICE_ENDPOINT= AZURE_STORAGE_CONNECTION_STRING=AccountName=string;AccountKey=a2V5;BlobEndpoint=TLS", "string", ""},
			{"az", "AZURE_STORAGE_SAS_TOKEN=?sig=" + marker, marker, ""},
			{"az", "AZURE_STORAGE_SAS_TOKEN=sig=" + marker + " SSL_CERT_FILE=token", "", "certificate"},
		} {
			cmd, err := start.Command("backup", "list", x.scheme+"://bucket")
			s.must(err)
			cmd.Env = strings.Fields(strings.NewReplacer("=HTTP", "="+plain.URL, "=TLS", "="+secure.URL).Replace(always + x.variables))
			out, err := s.run(cmd)
			callers := c.takeCallers()
			if (err != nil) != (x.refusal != "") || !strings.Contains(out, x.refusal) || strings.Contains(out, marker) ||
				!regexp.MustCompile("^"+x.callers+"$").MatchString(callers) {
				t.Errorf("%+v: the store was called by %q: %s", x, callers, out)
			}
		}
	})
}
