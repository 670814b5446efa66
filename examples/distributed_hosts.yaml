# An example inventory: three servers and two rented GPU containers. `npm start` deploys it to simulated hosts.
# To use it, copy it beside Pulumi.yaml and enter your own addresses. Then run `npx fleet check`, and
# `npx fleet trust --all`, which adds each host's SSH key. docs/reference/inventory.md describes every key.

# The voters confirm which host leads. Choose an odd number of stable machines that you trust.
p2p_voters: [hub-1, hub-2, hub-3]

# Every host takes these two keys over with `<<: *daemon`.
x-daemon: &daemon
  p2p_enabled: true # without it, runs skip the host
  ringrift_path: ~/ringrift/ai-service # the folder of the daemon's code

hosts:
  hub-1:
    <<: *daemon
    ssh_host: 203.0.113.11 # runs log in as root, unless you set ssh_user
    provider: hetzner
    role: coordinator # this host leads
  hub-2: { <<: *daemon, ssh_host: 203.0.113.12, provider: hetzner }
  hub-3: { <<: *daemon, ssh_host: 203.0.113.13, provider: vultr }

  # A name that begins with vast- or runpod- marks a rented container. It accepts no connections
  # from the other hosts, so it needs the tailnet or a tunnel: see Pulumi.prod.yaml.
  vast-1: { <<: *daemon, ssh_host: ssh.example.com, ssh_port: 31003 }
  runpod-1: { <<: *daemon, ssh_host: 198.51.100.7, ssh_port: 22041 }
