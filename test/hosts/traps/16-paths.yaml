# ~ is the login user's home on the host; with or without /ai-service, with or without a slash at the end.
#
# findings:
#   warning exposed hosts.mac-1 74:3
#     anybody who reaches port 8770 can change the daemon's state: it listens on 0.0.0.0, and macOS gets no rules of ours
#     hint: close its ports by another firewall, or turn p2p:paths on: the daemon then listens on the loopback alone
#   warning mac-not-deployed hosts.mac-1 74:3
#     by its name this is a Mac (launchd), which this entry does not deploy: unless it runs Linux, every up will fail on it
#     hint: write p2p_managed: installer to let up install it, or false to install it by hand (docs/operate/self-managed.md); if it runs Linux, write supervisor: systemd
#   info repo-root hosts.mac-1.ringrift_path 79:20
#     does not end in ai-service; "/Users/ubuntu/ringrift/ai-service" is used
#   info repo-root hosts.root-2.ringrift_path 86:20
#     does not end in ai-service; "/workspace/ringrift/ai-service" is used
#   error invalid-value hosts.bad-1.ringrift_path 93:20
#     expected an absolute path, or one that starts with ~/, got "ringrift"
#   error invalid-value hosts.bad-2.ringrift_path 100:20
#     expected an absolute path, or one that starts with ~/, got "$HOME/ringrift"
#   error invalid-value hosts.bad-3.ringrift_path 107:20
#     expected an absolute path, or one that starts with ~/, got "~ubuntu/ringrift"
#   error invalid-value hosts.bad-4.ssh_key 124:14
#     expected an absolute path, or one that starts with ~/, got "id_cluster"
# plan:
#   bad-1: refused, ringrift_path: expected an absolute path, or one that starts with ~/, got "ringrift"
#   bad-2: refused, ringrift_path: expected an absolute path, or one that starts with ~/, got "$HOME/ringrift"
#   bad-3: refused, ringrift_path: expected an absolute path, or one that starts with ~/, got "~ubuntu/ringrift"
#   bad-4: refused, ssh_key: expected an absolute path, or one that starts with ~/, got "id_cluster"
#   hub-a: deploy, status: absent, taken as ready
#   hub-b: deploy, status: absent, taken as ready
#   hub-c: deploy, status: absent, taken as ready
#   key-1: deploy, status: absent, taken as ready
#   mac-1: deploy, status: absent, taken as ready
#   root-1: deploy, status: absent, taken as ready
#   root-2: deploy, status: absent, taken as ready
#   ubuntu-1: deploy, status: absent, taken as ready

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
  root-1:
    ssh_host: 192.0.2.11
    ssh_user: root
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsLCwsL
    tailscale_ip: 100.64.0.11
    ringrift_path: ~/ringrift/ai-service
    p2p_enabled: true
  ubuntu-1:
    ssh_host: 192.0.2.12
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwM
    tailscale_ip: 100.64.0.12
    ringrift_path: ~/ringrift/ai-service/
    p2p_enabled: true
  mac-1:
    ssh_host: 192.0.2.13
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA0NDQ0NDQ0NDQ0NDQ0NDQ0NDQ0NDQ0NDQ0NDQ0NDQ0N
    tailscale_ip: 100.64.0.13
    ringrift_path: ~/ringrift
    p2p_enabled: true
  root-2:
    ssh_host: 192.0.2.14
    ssh_user: root
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA4ODg4ODg4ODg4ODg4ODg4ODg4ODg4ODg4ODg4ODg4O
    tailscale_ip: 100.64.0.14
    ringrift_path: /workspace/ringrift/
    p2p_enabled: true
  bad-1:
    ssh_host: 192.0.2.15
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8P
    tailscale_ip: 100.64.0.15
    ringrift_path: ringrift
    p2p_enabled: true
  bad-2:
    ssh_host: 192.0.2.16
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQ
    tailscale_ip: 100.64.0.16
    ringrift_path: $HOME/ringrift
    p2p_enabled: true
  bad-3:
    ssh_host: 192.0.2.17
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBERERERERERERERERERERERERERERERERERERERERER
    tailscale_ip: 100.64.0.17
    ringrift_path: ~ubuntu/ringrift
    p2p_enabled: true
  key-1:
    ssh_host: 192.0.2.18
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBISEhISEhISEhISEhISEhISEhISEhISEhISEhISEhIS
    tailscale_ip: 100.64.0.18
    ringrift_path: /opt/ringrift/ai-service
    p2p_enabled: true
    ssh_key: ~/.ssh/id_cluster
  bad-4:
    ssh_host: 192.0.2.19
    ssh_user: ubuntu
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBMTExMTExMTExMTExMTExMTExMTExMTExMTExMTExMT
    tailscale_ip: 100.64.0.19
    ringrift_path: /opt/ringrift/ai-service
    p2p_enabled: true
    ssh_key: id_cluster
