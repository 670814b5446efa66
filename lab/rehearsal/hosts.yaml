# The fleet of `fleet lab rehearse`. RingRift's config/node_policies.yaml hands out evaluations by a host's name, so one host
# is named like a machine without a GPU. It never trains, and so has no candidate of its own that could hide a wrong file.
preferred_leader: hub-1
elo_sync:
  coordinator: hub-1
p2p_voters: [hub-1, hub-2, hub-cpu-3]
hosts:
  hub-1:
    <<: &hub
      ringrift_path: ~/ringrift/ai-service
      ssh_user: root
      status: ready
      p2p_enabled: true
      selfplay_enabled: false
      training_enabled: false
    ssh_host: 10.77.0.11
    p2p_public_host: 10.77.0.11
    role: coordinator
    relay_capable: true
  hub-2:
    <<: *hub
    ssh_host: 10.77.0.12
    p2p_public_host: 10.77.0.12
    gauntlet_enabled: false
    relay_capable: true
  hub-cpu-3:
    <<: *hub
    ssh_host: 10.77.0.13
    p2p_public_host: 10.77.0.13
  gpu-1:
    ssh_host: 10.77.0.21
    ssh_user: root
    ringrift_path: /workspace/ringrift/ai-service
    status: ready
    p2p_enabled: true
    role: gpu_selfplay
    supervisor: supervisord
    is_container: true
    nat_blocked: true
    gauntlet_enabled: false
    gpu: RTX 4090
    gpu_vram_gb: 24
