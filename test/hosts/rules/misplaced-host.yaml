# Entries too far right, too far left and in another section. A template and a list of other machines are fine.
#
# findings:
#   warning misplaced-host hosts.gpu-1.gpu-2 52:5
#     "gpu-2" looks like a host, but is ignored because it is not directly below `hosts`
#     hint: put it among the other hosts, and indent it as they are
#   warning misplaced-host gpu-3 54:1
#     "gpu-3" looks like a host, but is ignored because it is not directly below `hosts`
#     hint: put it among the other hosts, and indent it as they are
#   warning misplaced-host gpu-3.gpu-4 57:3
#     "gpu-4" looks like a host, but is ignored because it is not directly below `hosts`
#     hint: put it among the other hosts, and indent it as they are
#   warning misplaced-host auto_sync.gpu-5 63:3
#     "gpu-5" looks like a host, but is ignored because it is not directly below `hosts`
#     hint: put it among the other hosts, and indent it as they are
# plan:
#   gpu-1: deploy, status: absent, taken as ready
#   hub-a: deploy, status: absent, taken as ready
#   hub-b: deploy, status: absent, taken as ready
#   hub-c: deploy, status: absent, taken as ready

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
  gpu-1:
    ssh_host: 192.0.2.11
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsL
    ringrift_path: /opt/ringrift/ai-service
    p2p_enabled: true
    gpu-2:
      ssh_host: 192.0.2.12
gpu-3:
  ssh_host: 192.0.2.11
  ssh_port: 2222
  gpu-4:
    tailscale_ip: 100.64.0.4
auto_sync:
  enabled: true
  template:
    ssh_host: 192.0.2.11
  gpu-5:
    ssh_host: 192.0.2.15
nodes:
  sold:
    ssh_host: 192.0.2.16
