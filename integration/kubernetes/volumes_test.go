//go:build kubernetes && linux

package kubernetes

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
)

// provision makes a volume for each claim that waits for one.
func (k *kubelet) provision() error {
	var claims struct{ Items []claimObject }
	if err := k.call("GET", inDefault+"persistentvolumeclaims", nil, &claims); err != nil {
		return err
	}
	for _, c := range claims.Items {
		if c.Status.Phase != "Pending" {
			continue
		}
		err := k.call("POST", "/api/v1/persistentvolumes", object{"metadata": object{"name": c.Metadata.UID}, "spec": object{
			"capacity": c.Spec.Resources.Requests, "accessModes": []string{"ReadWriteOnce"}, "hostPath": object{"path": filepath.Join(k.dir, c.Metadata.UID)},
			"storageClassName": c.Spec.StorageClassName, "claimRef": object{"namespace": "default", "name": c.Metadata.Name, "uid": c.Metadata.UID},
		}}, nil)
		if err != nil && !strings.Contains(err.Error(), "AlreadyExists") {
			return err
		}
	}
	return nil
}

// data returns the content of a Secret or a ConfigMap.
func (k *kubelet) data(kind, name string) (map[string]string, error) {
	var o struct{ Data map[string]string }
	err := k.call("GET", inDefault+kind+"/"+name, nil, &o)
	for key, value := range o.Data {
		if plain, _ := base64.StdEncoding.DecodeString(value); kind == "secrets" {
			o.Data[key] = string(plain)
		}
	}
	return o.Data, err
}

// mounts prepares what a container mounts: devices, the files for names, and its volumes.
func (p *pod) mounts(spec *containerSpec) ([]mount, error) {
	err := cmp.Or(os.MkdirAll(p.dir, 0o755), os.WriteFile(p.dir+"/hosts", fmt.Appendf(nil, "127.0.0.1 localhost\n%s %s\n", p.ip, p.Metadata.Name), 0o644),
		os.WriteFile(p.dir+"/resolv.conf", []byte("nameserver "+gateway+"\nsearch default.svc.cluster.local svc.cluster.local\noptions ndots:5\n"), 0o644))
	list := []mount{{"/dev/null", "/dev/null", false}, {"/dev/urandom", "/dev/urandom", false}, {p.dir + "/hosts", "/etc/hosts", true}, {p.dir + "/resolv.conf", "/etc/resolv.conf", true}}
	for _, m := range spec.VolumeMounts {
		for _, v := range p.Spec.Volumes {
			if v.Name != m.Name || err != nil {
				continue
			}
			var dir string
			if dir, err = p.volume(v); err == nil && m.SubPath != "" {
				dir = filepath.Join(dir, m.SubPath)
				err = p.makeShared(dir)
			}
			list = append(list, mount{dir, m.MountPath, m.ReadOnly || v.EmptyDir == nil && v.PersistentVolumeClaim == nil})
		}
	}
	return list, err
}

// makeShared makes a folder that belongs to root and to the pod's fsGroup.
func (p *pod) makeShared(dir string) error {
	return cmp.Or(os.MkdirAll(dir, 0o755), os.Chown(dir, 0, p.Spec.SecurityContext.FSGroup), os.Chmod(dir, 0o775|os.ModeSetgid))
}

// volume returns the folder of a volume.
func (p *pod) volume(v volumeSpec) (dir string, err error) {
	dir = filepath.Join(p.dir, "volume-"+v.Name)
	data, mode := map[string]string{}, uint32(0)
	switch {
	case v.EmptyDir != nil:
		return dir, p.makeShared(dir)
	case v.PersistentVolumeClaim != nil:
		var claim claimObject
		if err := p.k.call("GET", inDefault+"persistentvolumeclaims/"+v.PersistentVolumeClaim.ClaimName, nil, &claim); err != nil {
			return "", err
		}
		dir = filepath.Join(p.k.dir, claim.Metadata.UID)
		return dir, p.makeShared(dir)
	case v.Secret != nil:
		data, err = p.k.data("secrets", v.Secret.SecretName)
		mode = v.Secret.DefaultMode
	case v.ConfigMap != nil:
		data, err = p.k.data("configmaps", v.ConfigMap.Name)
		mode = v.ConfigMap.DefaultMode
	case v.Projected != nil:
		for _, s := range v.Projected.Sources {
			part, failed := p.k.data("secrets", s.Secret.Name)
			maps.Copy(data, part)
			mode, err = v.Projected.DefaultMode, cmp.Or(err, failed)
		}
	default:
		err = fmt.Errorf("the stand-in does not know the kind of volume %s", v.Name)
	}
	if _, missing := os.Stat(dir); err != nil || missing == nil {
		return dir, err
	}
	return dir, p.project(dir, data, os.FileMode(mode))
}

// project writes files as the kubelet does: into a hidden folder, with a link for each. fsGroup makes them readable for the group.
func (p *pod) project(dir string, data map[string]string, mode os.FileMode) error {
	const hidden = "..2026_01_01_00_00_00.1"
	err := cmp.Or(p.makeShared(dir), p.makeShared(filepath.Join(dir, hidden)), os.Symlink(hidden, filepath.Join(dir, "..data")))
	for name, text := range data {
		err = cmp.Or(err, os.WriteFile(filepath.Join(dir, hidden, name), []byte(text), mode|0o440), os.Symlink("..data/"+name, filepath.Join(dir, name)))
	}
	return err
}
