# Settings of the stack prod; docs/reference/settings.md lists all of them. To run this checkout as your project:
#   cp examples/distributed_hosts.yaml .    # then enter your own hosts
#   npm ci
#   pulumi login --local
#   npx fleet init --no-takeover --repository https://HOST/RingRift.git --tailnet --zone example.com --account ACCOUNT_ID
#   npx fleet secrets --create-stack
#   npx fleet trust --all
#   pulumi preview
#   pulumi up --suppress-outputs
# Until the stack is created, `fleet init` adds the daemon's commit, the training loop and its packages to this file.
# Rented containers need --tailnet, or --zone with --account. If your daemons run already, see docs/start/takeover.md.
config:
  # Joins every host to your tailnet, each with an auth key of its own (docs/network/tailnet.md).
  # `fleet init --tailnet` sets it up. By hand, also run `npx fleet pin tailscale`, which adds the version and its checksums, and
  # `pulumi config set --secret tailscale:apiKey`.
  # p2p:tailnet:
  #   policy: { existing: adopt } # adds the fleet's rules to your tailnet's policy

  # Gives every host a Cloudflare tunnel and a DNS name, such as hub-1.example.com (docs/network/tunnels.md).
  # `fleet init --zone` sets it up. By hand, also run `npx fleet pin cloudflared`, `npx fleet secrets`, and
  # `pulumi config set --secret cloudflare:apiToken`.
  # p2p:cloudflare:
  #   accountId: 0123456789abcdef0123456789abcdef
  #   zone: example.com

  # Runs RingRift's training loop on the leader.
  # p2p:ringrift: true

  p2p:inventory: distributed_hosts.yaml
