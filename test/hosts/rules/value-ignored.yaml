# A key that the team used for something else before it had a meaning.
#
# findings:
#   warning value-ignored hosts.gpu-1.p2p_env 45:14
#     expected a mapping of variable names to values, got "production"; it is ignored
#     hint: correct it, or rename the key if it is your own
# plan:
#   gpu-1: deploy, status: ready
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
    status: ready
    p2p_env: production
