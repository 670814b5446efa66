# gpu-old was renamed to gpu-1. gpu-0 had the address before, but has another key.
#
# findings:
#   warning same-machine hosts.gpu-old.ssh_host 47:15
#     is the same machine as "gpu-1"
#     hint: a machine is one node: keep one entry; a renamed host needs none for its old name
# plan:
#   gpu-0: skip, status: terminated
#   gpu-1: deploy, status: absent, taken as ready
#   gpu-old: skip, status: retired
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
    tailscale_ip: 100.64.0.11
    ringrift_path: /opt/ringrift/ai-service
    p2p_enabled: true
  gpu-old:
    ssh_host: 192.0.2.11
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsL
    status: retired
  gpu-0:
    ssh_host: 192.0.2.11
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwM
    status: terminated
