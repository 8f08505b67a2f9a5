//go:build kubernetes && linux

package kubernetes

// These types have the fields of Kubernetes' objects that the stand-in reads.

type metadata struct {
	Name, UID                  string
	Labels                     map[string]string
	DeletionGracePeriodSeconds *int
}

type podObject struct {
	Metadata metadata
	Spec     struct {
		NodeName, RestartPolicy, Hostname, Subdomain string
		SecurityContext                              security
		InitContainers, Containers                   []containerSpec
		Volumes                                      []volumeSpec
	}
	Status struct {
		Phase, PodIP string
		Conditions   []struct{ Type, Status string }
	}
}

func (p *podObject) ready() bool {
	for _, c := range p.Status.Conditions {
		if c.Type == "Ready" {
			return c.Status == "True" && p.Metadata.DeletionGracePeriodSeconds == nil
		}
	}
	return false
}

type security struct {
	RunAsUser, RunAsGroup, FSGroup int
	ReadOnlyRootFilesystem         bool
}

type containerSpec struct {
	Name, Image   string
	Command, Args []string
	Env           []struct {
		Name, Value string
		ValueFrom   struct {
			FieldRef                      *struct{ FieldPath string }
			ConfigMapKeyRef, SecretKeyRef *struct {
				Name, Key string
				Optional  bool
			}
		}
	}
	EnvFrom []struct{ SecretRef struct{ Name string } }
	Ports   []struct {
		Name          string
		ContainerPort int
	}
	VolumeMounts []struct {
		Name, MountPath, SubPath string
		ReadOnly                 bool
	}
	SecurityContext               security
	ReadinessProbe, LivenessProbe *probe
	Lifecycle                     struct{ PreStop *probe }
}

// probe is also a hook.
type probe struct {
	Exec    *struct{ Command []string }
	HTTPGet *struct {
		Path string
		Port any
	}
	InitialDelaySeconds, PeriodSeconds, FailureThreshold int
}

// source is a Secret or a ConfigMap in a volume.
type source struct {
	Name, SecretName string
	DefaultMode      uint32
}

type volumeSpec struct {
	Name                  string
	EmptyDir              *struct{}
	Secret, ConfigMap     *source
	PersistentVolumeClaim *struct{ ClaimName string }
	Projected             *struct {
		DefaultMode uint32
		Sources     []struct{ Secret source }
	}
}

type claimObject struct {
	Metadata metadata
	Spec     struct {
		StorageClassName string
		Resources        struct{ Requests object }
	}
	Status struct{ Phase string }
}

type serviceObject struct {
	Metadata metadata
	Spec     struct {
		Selector                 map[string]string
		PublishNotReadyAddresses bool
	}
}
