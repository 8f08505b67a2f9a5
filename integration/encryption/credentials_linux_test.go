package encryption

import (
	"crypto/sha1"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
)

// cloud stands in for the services that give out credentials, and for empty stores that note who calls them. Each credential of AWS is
// named after its source, has a number, and has expired when it is given out. So each request to the store must have a new one.
type cloud struct {
	// places replaces the words in variables that stand for the servers and the test's folder.
	places *strings.Replacer
	// lasting makes the credentials valid for an hour instead.
	lasting atomic.Bool

	mu       sync.Mutex // guards the rest
	issued   int
	stumbled bool
	callers  []string
}

var callerOf = regexp.MustCompile(`(?:Credential=|Bearer |SharedKey |sig=)([\w-]+)|$`)

func (c *cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	end := time.Now().UTC().Add(-time.Hour)
	if c.lasting.Load() {
		end = end.Add(2 * time.Hour)
	}
	caller := callerOf.FindStringSubmatch(r.Header.Get("Authorization") + " " + r.URL.RawQuery)[1]
	issue := func(source string) string {
		c.issued++
		return fmt.Sprint(source, c.issued)
	}
	role := func(source string) {
		fmt.Fprintf(w, `{"Code": "Success", "AccessKeyId": %q, "SecretAccessKey": "s", "Token": "t", "Expiration": %q}`, issue(source), end.Format(time.RFC3339))
	}
	switch path := r.URL.Path; {
	case r.Method == http.MethodConnect || r.URL.IsAbs(): // the stand-in is asked as a proxy, and passes nothing on
		c.callers = append(c.callers, "proxy-for-"+r.Host)
		w.WriteHeader(http.StatusForbidden)
	case r.FormValue("RoleSessionName") == "stumbles" && !c.stumbled:
		c.stumbled = true
		http.Error(w, "<ErrorResponse><Error><Code>IDPCommunicationError</Code></Error></ErrorResponse>", http.StatusBadRequest)
	case r.FormValue("RoleArn") == roleARN, r.FormValue("RoleArn") == "" && r.FormValue("WebIdentityToken") != "":
		fmt.Fprintf(w, `<%sResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><%[1]sResult><Credentials><AccessKeyId>%s</AccessKeyId>`+
			`<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>`,
			r.FormValue("Action"), issue("role-of-"+caller+r.FormValue("WebIdentityToken")+r.FormValue("ExternalId")), end.Format(time.RFC3339))
	case path == "/federation/credentials" && r.Header.Get("X-Amz-Sso_bearer_token") == "signed-on":
		fmt.Fprintf(w, `{"roleCredentials": {"accessKeyId": %q, "secretAccessKey": "s", "sessionToken": "t", "expiration": %d}}`, issue(r.FormValue("role_name")), end.UnixMilli())
	case path == "/container" && r.Header.Get("Authorization") == "account":
		role("container")
	case path == "/latest/api/token", path == "/latest/meta-data/iam/security-credentials/":
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "21600")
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
	c.issued, c.stumbled, c.callers = 0, false, nil
	return strings.Join(callers, " ")
}

const roleARN = "arn:aws:iam::123456789012:role/backups"

// newCloud starts the stand-in, and writes the files that name it.
func (s *site) newCloud() *cloud {
	c := new(cloud)
	plain, secure := httptest.NewServer(c), httptest.NewTLSServer(c)
	s.Cleanup(plain.Close)
	s.Cleanup(secure.Close)
	c.places = strings.NewReplacer("=HTTP", "="+plain.URL, "=TLS", "="+secure.URL, "=DIR", "="+s.dir)
	profiles, err := os.ReadFile("testdata/aws-profiles")
	s.must(err)
	s.must(os.MkdirAll(s.path(".aws/sso/cache"), 0o700))
	s.put(".aws/config", string(profiles))
	s.put(".aws/credentials", "[split]\naws_access_key_id = split\naws_secret_access_key = s\n")
	for _, session := range []string{"company", "https://start.invalid"} {
		s.put(fmt.Sprintf(".aws/sso/cache/%x.json", sha1.Sum([]byte(session))), `{"accessToken": "signed-on", "expiresAt": "2200-01-01T00:00:00Z"}`)
	}
	s.put("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	s.put("token", "account")
	s.put("my process.json", `{"Version": 1, "AccessKeyId": "process", "SecretAccessKey": "s"}`)
	s.put("garbled.json", `{"SecretAccessKey": "`+marker)
	return c
}

// environment returns the given variables, behind those that send every search for credentials to the stand-in.
func (c *cloud) environment(variables string) []string {
	return strings.Fields(c.places.Replace("PATH=/bin:/usr/bin HOME=DIR SSL_CERT_FILE=ca.pem AWS_REGION=here " +
		"AWS_ENDPOINT_URL=HTTP AWS_ENDPOINT_URL_STS=HTTP AWS_ENDPOINT_URL_SSO=HTTP AWS_EC2_METADATA_SERVICE_ENDPOINT=HTTP " +
		"AZURE_STORAGE_SERVICE_ENDPOINT=TLS AZURE_TOKEN_CREDENTIALS=ManagedIdentityCredential IDENTITY_ENDPOINT=HTTP/identity IDENTITY_HEADER=h " + variables))
}

// login is a way to list a store. The store must see callers that match a pattern, and the command must fail if "refusal" is set.
type login struct{ scheme, variables, callers, refusal string }

const (
	inContainer = "AWS_CONTAINER_CREDENTIALS_FULL_URI=HTTP/container AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=token"
	inPod       = "AWS_WEB_IDENTITY_TOKEN_FILE=token AWS_ROLE_ARN=" + roleARN
)

// ordinaryProfiles lists the logins that all of AWS's tools know.
var ordinaryProfiles = []login{
	{"s3", "AWS_ACCESS_KEY_ID=static AWS_SECRET_ACCESS_KEY=s AWS_PROFILE=keys", "static", ""},
	{"s3", "AWS_PROFILE=keys", "profile", ""},
	{"s3", "AWS_DEFAULT_PROFILE=keys", "profile", ""},
	{"s3", "AWS_PROFILE=split", "split", ""},
	{"s3", "AWS_PROFILE=process", "process", ""},
	{"s3", "AWS_PROFILE=role", `role-of-profile\d role-of-profile\d`, ""},
	{"s3", "AWS_PROFILE=chain", `(role-of-role-of-profile\d+partner\d+ ?){2}`, ""},
	{"s3", "AWS_PROFILE=own.source", `(role-of-own\d ?){2}`, ""},
	{"s3", "AWS_PROFILE=web", `role-of-account\d role-of-account\d`, ""},
	{"s3", "AWS_PROFILE=sso", `admin\d admin\d`, ""},
	{"s3", "AWS_PROFILE=older-sso", `reader\d reader\d`, ""},
	{"s3", "AWS_PROFILE=role-of-sso", `(role-of-admin\d+ ?){2}`, ""},
	{"s3", "AWS_PROFILE=role-of-instance", `(role-of-instance\d+ ?){2}`, ""},
	{"s3", "AWS_PROFILE=role-of-container " + inContainer, `(role-of-container\d+ ?){2}`, ""},
	{"s3", inPod, `role-of-account\d role-of-account\d`, ""},
	{"s3", inContainer, `container\d container\d`, ""},
	{"s3", "", `instance\d instance\d`, ""},
}

// TestCredentials lists a store with each source of credentials.
func TestCredentials(t *testing.T) {
	start.Isolated(t, func(t *testing.T) {
		s := newSite(t)
		c := s.newCloud()
		for _, x := range slices.Concat(ordinaryProfiles, []login{
			{"s3", "AWS_ACCESS_KEY_ID=static AWS_SECRET_ACCESS_KEY=s AWS_PROFILE=misspelt", "static", ""},
			{"s3", inPod + " AWS_PROFILE=misspelt AWS_ROLE_ARN=", `(role-of-account\d ?){2}`, ""},
			{"s3", "AWS_PROFILE=bare", `(role-of-profile\d ?){2}`, ""},
			{"s3", inPod + " AWS_ROLE_SESSION_NAME=stumbles AWS_REGION=", `(role-of-account\d ?)+`, ""},
			// AWS_ENDPOINT_URL names the store, which must not get the pod's token.
			{"s3", inPod + " AWS_ENDPOINT_URL_STS= AWS_REGION= HTTPS_PROXY=HTTP AWS_MAX_ATTEMPTS=1", "proxy-for-sts.amazonaws.com:443", "Forbidden"},
			{"s3", inPod + "-of-others", "", "AssumeRoleWithWebIdentity"},
			{"s3", "AWS_PROFILE=misspelt", "", "no such profile"},
			{"s3", "AWS_PROFILE=circle", "", "failed to load assume role"},
			{"s3", "AWS_PROFILE=half", "", "profile half"},
			{"s3", "AWS_PROFILE=garbled", "", "cannot be parsed"},
			{"s3", "AWS_CONFIG_FILE=DIR", "", "reading the profiles"},
			{"s3", "AWS_EC2_METADATA_DISABLED=true", "", "needs AWS_ACCESS_KEY_ID"},
			{"az", "", "managed", ""},
			{"az", "AZURE_STORAGE_ACCOUNT=account AZURE_STORAGE_KEY=a2V5", "account", ""},
			{"az", "AZURE_STORAGE_SERVICE_ENDPOINT= AZURE_STORAGE_CONNECTION_STRING=AccountName=string;AccountKey=a2V5;BlobEndpoint=TLS", "string", ""},
			{"az", "AZURE_STORAGE_SAS_TOKEN=?sig=" + marker, marker, ""},
			{"az", "AZURE_STORAGE_SAS_TOKEN=sig=" + marker + " SSL_CERT_FILE=token", "", "certificate"},
		}) {
			cmd, err := start.Command("backup", "list", x.scheme+"://bucket")
			s.must(err)
			cmd.Env = c.environment(x.variables)
			out, err := s.run(cmd)
			callers := c.takeCallers()
			if (err != nil) != (x.refusal != "") || !strings.Contains(out, x.refusal) || strings.Contains(out, marker) ||
				!regexp.MustCompile("^"+x.callers+"$").MatchString(callers) {
				t.Errorf("%+v: the store was called by %q: %s", x, callers, out)
			}
		}
	})
}
