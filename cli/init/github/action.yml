name: fleet
description: Installs what a preview or an up needs, and opens the way to the hosts.
inputs:
  ssh-key:
    description: Private keys for the hosts, one after another. They are loaded into an ssh agent.
    required: true
  tailscale-client-id:
    description: OIDC client of the tailnet; without one, the hosts are dialled at their public addresses.
    default: ""
  tailscale-audience:
    description: Audience of that client.
    default: ""
runs:
  using: composite
  steps:
    - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
      with:
        node-version: 26
    - uses: pulumi/actions@0ce33695f880624d4f27bd6db25e680c7df4d551 # v7.2.0
    - if: inputs.tailscale-client-id != ''
      uses: tailscale/github-action@064b10558093f38325e838ddea35486bdc6b1d5c # v4.4.0
      with:
        oauth-client-id: ${{ inputs.tailscale-client-id }}
        audience: ${{ inputs.tailscale-audience }}
        tags: tag:ci
    - if: hashFiles('pnpm-lock.yaml') != ''
      run: npm install --global pnpm@12.31.0 && pnpm install --frozen-lockfile # zizmor: ignore[adhoc-packages] pnpm is what reads the lock file
      shell: bash
    - if: hashFiles('pnpm-lock.yaml') == ''
      run: npm ci
      shell: bash
    # The agent stands in for whatever file the inventory names in ssh_key. ssh-add reads one key at a time.
    - run: |
        ssh-agent -a "$SSH_AUTH_SOCK" > /dev/null
        fail() {
          echo "::error::The secret FLEET_SSH_KEY must hold private keys without a passphrase."
          exit 1
        }
        key=""
        while IFS= read -r line; do
          if [[ $line == -----BEGIN* ]]; then key=""; fi
          key+="$line"$'\n'
          if [[ $line == -----END* ]]; then ssh-add - <<< "$key" || fail; fi
        done <<< "${SSH_KEY//$'\r'/}"
        ssh-add -l || fail
      shell: bash
      env:
        SSH_KEY: ${{ inputs.ssh-key }}
