# An alias of what it stands in, and one of nothing.
#
# findings:
#   error yaml-syntax a[0] 35:8
#     the alias "*a" refers to itself
#   error yaml-syntax a[1] 35:12
#     the alias "*nothing" has no anchor before it
#     hint: if you have deleted the entry that had &nothing, put that block above hosts, as "x-nothing: &nothing"; a text that begins with "*" needs quotes
# plan: none

p2p_voters: [hub-a, hub-b, hub-c]
hosts:
  hub-a:
    ssh_host: 192.0.2.1
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB
    tailscale_ip: 100.64.0.1
    ringrift_path: /opt/ringrift/ai-service
    p2p_enabled: true
    role: coordinator
  hub-b:
    ssh_host: 192.0.2.2
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgIC
    tailscale_ip: 100.64.0.2
    ringrift_path: /opt/ringrift/ai-service
    p2p_enabled: true
  hub-c:
    ssh_host: 192.0.2.3
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMD
    tailscale_ip: 100.64.0.3
    ringrift_path: /opt/ringrift/ai-service
    p2p_enabled: true
a: &a [*a, *nothing]
