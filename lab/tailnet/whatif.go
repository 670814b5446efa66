package main

import (
	"net/http"

	"tailscale.com/tailcfg"
	"tailscale.com/types/key"
)

// nodeFilters is what a node enforces.
type nodeFilters struct {
	Packets []tailcfg.FilterRule `json:"packets"`
	SSH     []*tailcfg.SSHRule   `json:"ssh"`
}

// whatIf answers with the filters that the request's devices would get under the request's policy. The devices get
// the addresses from 100.64.0.1 on, in their order. The lab's own tailnet does not change.
func (a *admin) whatIf(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Policy  string
		Devices []struct {
			User string
			Tags []string
		}
	}
	if f := read(r, &body); f != nil {
		fail(w, f)
		return
	}
	t := newTailnet(a.config)
	var err error
	if t.policy, err = parsePolicy(body.Policy); err != nil {
		fail(w, bad(err))
		return
	}
	for _, device := range body.Devices {
		n := t.newNodeLocked(key.NewMachine().Public())
		n.user, n.tags = device.User, device.Tags
		t.rekeyLocked(n, key.NewNode().Public())
	}
	filters := []nodeFilters{}
	for _, n := range t.sortedLocked() {
		filters = append(filters, nodeFilters{t.filterLocked(n), t.sshPolicyLocked(n).Rules})
	}
	reply(w, http.StatusOK, filters)
}
