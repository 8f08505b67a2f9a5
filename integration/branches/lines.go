package main

import (
	"encoding/xml"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// line is a line of Cassandra's source that has branches.
type line struct {
	pkg     string // without the prefix
	file    string // without .java
	number  int
	text    string
	methods []string // as Class$Inner.method; several if a lambda or a class shares the line
	reached int
	missed  int
	excused int // missed branches that have a written reason
}

// counts is the part of JaCoCo's XML report that counts the branches of each line.
type counts struct {
	Packages []struct {
		Name  string `xml:"name,attr"`
		Files []struct {
			Name  string `xml:"name,attr"`
			Lines []struct {
				Number  int `xml:"nr,attr"`
				Missed  int `xml:"mb,attr"`
				Reached int `xml:"cb,attr"`
			} `xml:"line"`
		} `xml:"sourcefile"`
	} `xml:"package"`
}

// readLines returns the lines that have branches, given a folder with JaCoCo's report and with Cassandra's classes and source.
func readLines(work string) ([]*line, error) {
	data, err := os.ReadFile(work + "/report.xml")
	if err != nil {
		return nil, err
	}
	var r counts
	if err := xml.Unmarshal(data, &r); err != nil {
		return nil, err
	}
	var lines []*line
	for _, p := range r.Packages {
		methods, err := methodsIn(filepath.Join(work, "classes", p.Name))
		if err != nil {
			return nil, err
		}
		pkg := strings.TrimPrefix(strings.ReplaceAll(p.Name, "/", "."), prefix)
		for _, f := range p.Files {
			source, err := os.ReadFile(filepath.Join(work, "source", p.Name, f.Name))
			if err != nil {
				return nil, err
			}
			texts := strings.Split(string(source), "\n")
			file := strings.TrimSuffix(f.Name, ".java")
			for _, l := range f.Lines {
				if l.Missed+l.Reached == 0 {
					continue
				}
				lines = append(lines, &line{
					pkg: pkg, file: file, number: l.Number, text: strings.TrimSpace(texts[l.Number-1]),
					methods: methods[position{file, l.Number}], reached: l.Reached, missed: l.Missed,
				})
			}
		}
	}
	return lines, nil
}

// position is a line of a source file within a package.
type position struct {
	file   string
	number int
}

// methodsIn returns the methods of each line of a package. JaCoCo's report has only the first line of a method, so this asks javap.
func methodsIn(folder string) (map[position][]string, error) {
	classes, err := fs.Glob(os.DirFS(folder), "*.class")
	if err != nil {
		return nil, err
	}
	cmd := exec.Command("javap", append([]string{"-p", "-l"}, classes...)...)
	cmd.Dir = folder
	listing, err := cmd.Output()
	if err != nil {
		return nil, err
	}
	return parseListing(string(listing)), nil
}

// listed matches the four kinds of line in javap's listing that name a source file, a class, a method or a line number.
// A lambda counts as the method that contains it, and a constructor has the name of its class.
var listed = regexp.MustCompile(`(?m)^(?:Compiled from "(\w+)\.java"` +
	`|(?:\w+ )*?(?:class|interface) [\w.]*\.([\w$]+)` +
	`|  \w[^(\n]*?(?:lambda\$)?(\w+)(?:\$\d+)?\(` +
	`|      line (\d+):)`)

func parseListing(listing string) map[position][]string {
	methods := map[position][]string{}
	var file, class, method string
	for _, m := range listed.FindAllStringSubmatch(strings.ReplaceAll(listing, "  static {};", "  static static();"), -1) {
		switch {
		case m[1] != "":
			file = m[1]
		case m[2] != "":
			class = m[2]
		case m[3] != "":
			method = class + "." + m[3]
		default:
			number, _ := strconv.Atoi(m[4]) // the pattern admits only digits
			at := position{file, number}
			if !slices.Contains(methods[at], method) {
				methods[at] = append(methods[at], method)
			}
		}
	}
	return methods
}
