package checkup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
)

// Recovery says whether a node could be brought back.
type Recovery struct {
	// Start says whether the node would start now, and Reason says why not. Version 0.1.0 leaves both empty.
	Start  operations.Verdict `json:"start"`
	Reason string             `json:"reason,omitempty"`
	// EndingTokens describes the tokens for Vault that end soon, and UncheckedTokens describes those whose end is not known.
	EndingTokens    []string `json:"ending_tokens,omitempty"`
	UncheckedTokens []string `json:"unchecked_tokens,omitempty"`
	// EndingCertificates describes the node's own certificates that expire soon.
	EndingCertificates []string `json:"ending_certificates,omitempty"`
	// BackupAge is the age in seconds of the last complete backup. It is nil if the node knows of none.
	BackupAge *int64 `json:"backup_age,omitempty"`
	// BackupLacks names keyspaces and tables of which a later, partial backup may lack rows.
	BackupLacks []string `json:"backup_lacks,omitempty"`
}

func starts(c *Cluster) (found []operations.Finding) {
	for _, n := range c.answered() {
		r := n.Facts.Recovery
		reason := strings.ReplaceAll(cmp.Or(r.Reason, "its version cannot try a start"), "\n", "; ")
		if r.Start == operations.Unsafe {
			found = append(found, unsafe(fmt.Sprintf("Node %s would not start now: %s.", n.Address, reason),
				"Correct that before the node stops. If a key is lost, name a new one, and run nodetool reloadencryption --lost-key.", ""))
		} else if r.Start != operations.Safe {
			found = append(found, operations.Finding{Verdict: operations.Unknown, Problem: fmt.Sprintf("Not checked on %s: %s.", n.Address, reason)})
		}
		for _, text := range r.EndingCertificates {
			found = append(found, unsafe(fmt.Sprintf("Nobody will be able to connect to node %s soon: %s.", n.Address, text),
				"Replace the file, and see why the certificate was not renewed. The node needs no restart.", ""))
		}
		const policy = "a policy that allows auth/token/renew-self and auth/token/lookup-self"
		for _, text := range r.EndingTokens {
			found = append(found, unsafe(fmt.Sprintf("Node %s will soon be unable to start: %s.", n.Address, text),
				"Unless an agent replaces the token, put a periodic one into the file, with "+policy+".", ""))
		}
		for _, text := range r.UncheckedTokens {
			found = append(found, operations.Finding{Verdict: operations.Unknown, Problem: fmt.Sprintf("Not checked on %s: %s.", n.Address, text), Fix: "Give the token " + policy + "."})
		}
	}
	return found
}

// backupCheck is the name of a check that runs only in a cluster that helenus backup has copied. No node can see the backups of other tools.
const backupCheck = "backup"

// oldBackup is the age from which the last backup counts as too old. It leaves a weekly backup a day to finish.
const oldBackup = 8 * 24 * time.Hour

func backups(c *Cluster) []operations.Finding { return append(backupAge(c), partialBackup(c)...) }

// partialBackup counts as safe, because the age of the last complete backup decides, and other checks report the lost and owed rows.
func partialBackup(c *Cluster) []operations.Finding {
	for _, n := range c.answered() {
		if names := n.Facts.Recovery.BackupLacks; len(names) > 0 {
			return []operations.Finding{{
				Verdict: operations.Safe, Problem: fmt.Sprintf("The newest backup that node %s knows of is partial: it may lack rows of %s.", n.Address, inWords(names)),
				Fix: "Keep the older backups. Make a new one when no rows are lost, owed or being migrated.",
			}}
		}
	}
	return nil
}

// backupAge always has a finding if there is a complete backup, so that the report shows its age.
func backupAge(c *Cluster) []operations.Finding {
	var ages []int64
	for _, n := range c.answered() {
		if age := n.Facts.Recovery.BackupAge; age != nil {
			ages = append(ages, *age)
		}
	}
	if len(ages) == 0 {
		return nil
	}
	age := time.Duration(slices.Min(ages)) * time.Second // a node that was down has missed a backup
	text := count(int(age.Minutes()), "minute")
	if age >= 48*time.Hour {
		text = count(int(age.Hours()/24), "day")
	} else if age >= 2*time.Hour {
		text = count(int(age.Hours()), "hour")
	}
	if text = "The last complete backup is " + text + " old."; age < oldBackup {
		return []operations.Finding{{Verdict: operations.Safe, Problem: text}}
	}
	return []operations.Finding{unsafe(text, "Make a backup, and see why the scheduled ones fail.", "helenus backup STORE")}
}
