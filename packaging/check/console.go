package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
)

// console runs the line of docs/containers.md that publishes the console. Like a published port, 127.0.0.9 reaches only a node that listens
// at all addresses.
func console(e *engine) error {
	page, err := os.ReadFile("../docs/containers.md")
	line := regexp.MustCompile(`docker run .* -p 127.0.0.1:7199:7199 -e (\S+) -e (\S+=(\S+)) helenus\S* sh -c '(.*)'`).FindStringSubmatch(string(page))
	if line == nil {
		return errors.Join(errors.New("the page has no line that publishes the console"), err)
	}
	s := spec{env: line[1:3], command: []string{"sh", "-c", line[4]}}
	c, err := e.run(s)
	if err != nil {
		return err
	}
	if err := c.await("", "/ready-probe.sh"); err != nil {
		return err
	}
	token, err := c.exec("cat", line[3])
	if err := errors.Join(err, e.stopAll()); err != nil {
		return err
	}
	s.root = c.root // the token must outlast a restart
	if c, err = e.run(s); err != nil {
		return err
	}
	return errors.Join(c.await("", "/ready-probe.sh"), c.prints("UN", "nodetool", "status"), answers(http.MethodGet, "/", "", http.StatusOK),
		answers(http.MethodPost, "/console/node", "", http.StatusUnauthorized),
		answers(http.MethodPost, "/console/node", strings.TrimSpace(token), http.StatusOK))
}

func answers(method, path, token string, status int) error {
	request, err := http.NewRequest(method, "http://127.0.0.9:7199"+path, nil)
	if err != nil {
		return err
	}
	request.Host, request.Close = "localhost:7199", true
	request.Header.Set("Content-Type", "application/json")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := (&http.Client{Timeout: patience}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != status {
		return fmt.Errorf("%s with the token %q answers %s", path, token, response.Status)
	}
	return nil
}
