"""Shows a real kube-apiserver whose Secrets survive the loss of a region and the rotation of their key."""
