# The machines behind hosts.yaml. lab/machines.yaml explains the keys.
hub-1: { kind: systemd, modules: true }
hub-2: { kind: systemd, modules: true }
hub-cpu-3: { kind: systemd, modules: true }
gpu-1: { kind: supervisord, modules: true, nat: true }
