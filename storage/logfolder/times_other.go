//go:build !linux

package logfolder

func timesOf(string) fileTimes { return fileTimes{} }
