// Package image tells the program which container image it runs in, and handles the files that users of Cassandra's images edit beside
// cassandra.yaml.
package image

import (
	"os"
	"strings"
)

// Kind is one of the container images. The zero value stands for a program outside of them.
type Kind string

// The kinds have the names of the Dockerfile's targets.
const (
	// Small obeys the variables of both other kinds, and takes its defaults from the volumes that it finds.
	Small Kind = "small"
	// Official replaces Cassandra's official image.
	Official Kind = "cassandra"
	// Bitnami replaces Bitnami's image.
	Bitnami Kind = "bitnami"
)

// kindFile names the kind of the image. It is a file because su, sudo and supervisors drop environment variables.
const kindFile = "/usr/share/helenus/image"

// Current returns the kind of the image that this program runs in.
func Current() Kind {
	text, _ := os.ReadFile(kindFile) // outside of the images, there is no such file
	return Kind(strings.TrimSpace(string(text)))
}

// HasModel reports whether the image imitates one particular image of Cassandra.
func (k Kind) HasModel() bool { return k == Official || k == Bitnami }

// ObeysBitnami reports whether the image obeys the variables of Bitnami's image.
func (k Kind) ObeysBitnami() bool { return k == Small || k == Bitnami }
