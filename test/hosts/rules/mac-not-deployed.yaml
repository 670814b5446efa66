# A Mac without p2p_managed stays a member, and is told to write the key.
#
# findings:
#   warning exposed hosts.mac-1 40:3
#     anybody who reaches port 8770 can change the daemon's state: it listens on 0.0.0.0, and macOS gets no rules of ours
#     hint: close its ports by another firewall, or turn p2p:paths on: the daemon then listens on the loopback alone
#   warning mac-not-deployed hosts.mac-1 40:3
#     this is a Mac (launchd), which this entry does not deploy: no run logs in to it
#     hint: write p2p_managed: installer to let up install it, or false to install it by hand (docs/operate/self-managed.md); if it runs Linux, write supervisor: systemd
# plan:
#   hub-a: deploy, status: absent, taken as ready
#   hub-b: deploy, status: absent, taken as ready
#   hub-c: deploy, status: absent, taken as ready
#   mac-1: deploy, macOS: its team installs it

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
  mac-1:
    ssh_host: 192.0.2.21
    ssh_user: operator
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE
    tailscale_ip: 100.64.0.21
    ringrift_path: /Users/operator/ringrift/ai-service
    gpu: Apple M2
    p2p_enabled: true
