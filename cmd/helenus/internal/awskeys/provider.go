package awskeys

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"
)

// provider returns the source of credentials that the variables and the profile name.
func provider(ctx context.Context, region string) (aws.CredentialsProvider, error) {
	if id := os.Getenv("AWS_ACCESS_KEY_ID"); id != "" { // the SDK would fail at a faulty profile, although it does not need one
		return credentials.NewStaticCredentialsProvider(id, os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SESSION_TOKEN")), nil
	}
	tokenFile, service := os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE"), os.Getenv("AWS_ENDPOINT_URL_STS")
	files := []string{
		cmp.Or(os.Getenv("AWS_CONFIG_FILE"), config.DefaultSharedConfigFilename()),
		cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), config.DefaultSharedCredentialsFilename()),
	}
	for _, name := range files { // the SDK would pass over a file that it cannot read, and go on to another identity
		if _, err := os.ReadFile(name); err != nil && !errors.Is(err, fs.ErrNotExist) && tokenFile == "" {
			return nil, fmt.Errorf("reading the profiles of AWS: %w", err)
		}
	}
	fallback := sts.Options{Region: cmp.Or(region, "aws-global")}
	if service != "" {
		fallback = sts.Options{Region: cmp.Or(region, "us-east-1"), BaseEndpoint: &service}
	}
	instance := new(imds.Client) // it is filled below, because its address comes from the loaded settings
	options := []func(*config.LoadOptions) error{
		config.WithDefaultRegion(fallback.Region), config.WithLogger(logging.Nop{}),
		config.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) { o.RoleSessionName = cmp.Or(o.RoleSessionName, "helenus") }),
		config.WithEndpointCredentialOptions(func(o *endpointcreds.Options) { o.HTTPClient = localClient{} }),
		config.WithEC2RoleCredentialOptions(func(o *ec2rolecreds.Options) { o.Client = instance }),
	}
	c, err := config.LoadDefaultConfig(ctx, options...)
	if errors.As(err, new(config.SharedConfigProfileNotExistError)) { // a title in the config file may lack the word "profile"
		c, err = config.LoadDefaultConfig(ctx, append(options, config.WithSharedCredentialsFiles(files))...)
	}
	switch missing, isMissing := errors.AsType[config.SharedConfigProfileNotExistError](err); {
	case err != nil && tokenFile != "": // a web identity needs no profile, and the token service of another store may need no role
		session := func(o *stscreds.WebIdentityRoleOptions) { o.RoleSessionName = os.Getenv("AWS_ROLE_SESSION_NAME") }
		return stscreds.NewWebIdentityRoleProvider(sts.New(fallback), os.Getenv("AWS_ROLE_ARN"), stscreds.IdentityTokenFile(tokenFile), session), nil
	case isMissing:
		return nil, fmt.Errorf("the AWS profile %s: there is no such profile", missing.Profile)
	case errors.As(err, new(config.AssumeRoleTokenProviderNotSetError)):
		return nil, errors.New("an AWS profile with mfa_serial is not supported")
	case err != nil:
		return nil, fmt.Errorf("reading the settings of AWS: %w", err)
	case aws.IsCredentialsProvider(c.Credentials, new(ec2rolecreds.Provider)) && strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return nil, errors.New("a login at AWS needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile, a web identity or a role")
	}
	*instance = *imds.NewFromConfig(c, func(o *imds.Options) { o.HTTPClient, o.DisableDefaultTimeout = localClient{}, true })
	return c.Credentials, nil
}

// localClient calls the services that give out the role of a container or of an instance. The SDK's own client would send these requests
// to a proxy, which may answer with the role of its own machine, and would wait only half a second for an instance's role.
type localClient struct{}

// Do implements aws.HTTPClient.
func (localClient) Do(r *http.Request) (*http.Response, error) {
	c := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: (&net.Dialer{Timeout: 2 * time.Second}).DialContext}, Timeout: 5 * time.Second}
	if r.Method == http.MethodPut { // a container may never get the session token, and the SDK then asks without one
		c.Timeout = 2 * time.Second
	}
	return c.Do(r)
}
