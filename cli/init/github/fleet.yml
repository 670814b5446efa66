# Pull requests are checked, forks too: that needs no secret and contacts no host. The other jobs start once the
# repository's variable FLEET_CI is on; what they need is in node_modules/p2p-fleet/docs/operate/pull-requests.md.
name: fleet
on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      commit:
        description: "The commit whose preview you have read (empty: the head of main)"
        type: string
      skip-checks:
        description: Ship the release without checking that the work goes on
        type: boolean
  schedule:
    - cron: "17 5 * * *"
    # For the job "repair":
    # - cron: "*/15 * * * *"

permissions: {}

env:
  SSH_AUTH_SOCK: /tmp/fleet-ssh-agent
  NPM_CONFIG_YES: "false" # npx never fetches "fleet", which is somebody else's name at the registry

jobs:
  check:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 2 # the base of the pull request, with which the check compares
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
      - if: hashFiles('pnpm-lock.yaml') != ''
        run: npm install --global pnpm@12.31.0 && pnpm install --frozen-lockfile # zizmor: ignore[adhoc-packages] pnpm is what reads the lock file
      - if: hashFiles('pnpm-lock.yaml') == ''
        run: npm ci
      - run: npx fleet ci check --stack STACK_NAME

  # The pull request's own code runs here, with root on every host and the stack's secrets. Whoever can push a branch
  # gets both, unless "fleet-preview" has required reviewers. After a merge, this job says what differs from the review.
  # Dependabot's pull requests get no secrets, so like those of forks, they are only checked.
  preview:
    if: >-
      !failure() && !cancelled() && vars.FLEET_CI == 'on' && (github.event_name == 'push' ||
      (github.event_name == 'workflow_dispatch' && github.ref == 'refs/heads/main') ||
      (github.event.pull_request.head.repo.full_name == github.repository &&
      github.event.pull_request.user.login != 'dependabot[bot]'))
    needs: check
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: fleet-preview
    concurrency:
      group: fleet-preview-${{ github.event.pull_request.number || github.sha }}
      cancel-in-progress: true
    permissions:
      actions: read # the rules of the environment "fleet"
      contents: read
      id-token: write # short-lived credentials for the tailnet
      pull-requests: write # the comment
    outputs:
      reviewers: ${{ steps.merged.outputs.reviewers }}
      state: ${{ steps.merged.outputs.state }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the history of the stack's file tells a revert from an outdated pin
      - uses: ./.github/actions/fleet # zizmor: ignore[self-repository] GitHub Enterprise Server knows no other syntax
        with:
          ssh-key: ${{ secrets.FLEET_SSH_KEY }}
          tailscale-client-id: ${{ vars.TAILSCALE_CLIENT_ID }}
          tailscale-audience: ${{ vars.TAILSCALE_AUDIENCE }}
      - if: github.event_name == 'pull_request'
        run: npx fleet ci preview --stack STACK_NAME -- --policy-pack node_modules/p2p-fleet/policy
        env:
          GITHUB_TOKEN: ${{ github.token }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
      # A red fleet does not fail this step, because up may be what repairs it.
      - id: merged
        if: github.event_name != 'pull_request'
        run: npx fleet ci preview --stack STACK_NAME --allow-red --environment fleet -- --policy-pack node_modules/p2p-fleet/policy
        env:
          GITHUB_TOKEN: ${{ github.token }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}

  # A person confirms every deployment: as a required reviewer of the environment "fleet", or with "Run workflow".
  # Many plans have no required reviewers; a push then ends after the preview. One run at a time, and none is cut off.
  up:
    if: >-
      !cancelled() && needs.preview.result == 'success' && (github.event_name == 'workflow_dispatch' ||
      (github.event_name == 'push' && needs.preview.outputs.reviewers == 'true'))
    needs: preview
    runs-on: ubuntu-latest
    timeout-minutes: 120
    environment: fleet
    concurrency:
      group: fleet-STACK_NAME
      cancel-in-progress: false
    permissions:
      actions: read # the approval of this run
      contents: read
      id-token: write # short-lived credentials for the tailnet
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the history of the stack's file tells a revert from an outdated pin
      - uses: ./.github/actions/fleet # zizmor: ignore[self-repository] GitHub Enterprise Server knows no other syntax
        with:
          ssh-key: ${{ secrets.FLEET_SSH_KEY }}
          tailscale-client-id: ${{ vars.TAILSCALE_CLIENT_ID }}
          tailscale-audience: ${{ vars.TAILSCALE_AUDIENCE }}
      # After the wait for the approval and for earlier runs, main may have moved on.
      - run: npx fleet ci guard --environment fleet --commit "$COMMIT"
        env:
          COMMIT: ${{ inputs.commit }}
          GITHUB_TOKEN: ${{ github.token }}
      - run: npx fleet up --stack STACK_NAME --yes --policy-pack node_modules/p2p-fleet/policy
        env:
          FLEET_PREVIEWED_STATE: ${{ needs.preview.outputs.state }} # up refuses if somebody has deployed since the preview
          P2P_SKIP_CHECKS: ${{ inputs.skip-checks && 'true' || '' }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}

  # One issue is open while something differs from what the inventory says.
  drift:
    if: vars.FLEET_CI == 'on' && github.event_name == 'schedule' && github.event.schedule != '*/15 * * * *'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: fleet-preview
    permissions:
      contents: read
      id-token: write # short-lived credentials for the tailnet
      issues: write # the issue
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the history of the stack's file tells a revert from an outdated pin
      - uses: ./.github/actions/fleet # zizmor: ignore[self-repository] GitHub Enterprise Server knows no other syntax
        with:
          ssh-key: ${{ secrets.FLEET_SSH_KEY }}
          tailscale-client-id: ${{ vars.TAILSCALE_CLIENT_ID }}
          tailscale-audience: ${{ vars.TAILSCALE_AUDIENCE }}
      - run: npx fleet ci drift --stack STACK_NAME
        env:
          GITHUB_TOKEN: ${{ github.token }}
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}

  # Restores the last confirmed up, and refuses anything newer: node_modules/p2p-fleet/docs/operate/repair.md. It needs
  # the schedule above, and the environment "fleet-repair": the secrets of "fleet", no reviewers, only the branch main.
  repair:
    if: vars.FLEET_CI == 'on' && github.event_name == 'schedule' && github.event.schedule == '*/15 * * * *'
    runs-on: ubuntu-latest
    timeout-minutes: 120
    environment: fleet-repair
    # Not the group of "up": a waiting pass would cancel a waiting deployment. The stack's lock keeps the two apart.
    concurrency:
      group: fleet-repair-STACK_NAME
      cancel-in-progress: false
    permissions:
      contents: read
      id-token: write # short-lived credentials for the tailnet
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the history of the stack's file tells a revert from an outdated pin
      - uses: ./.github/actions/fleet # zizmor: ignore[self-repository] GitHub Enterprise Server knows no other syntax
        with:
          ssh-key: ${{ secrets.FLEET_SSH_KEY }}
          tailscale-client-id: ${{ vars.TAILSCALE_CLIENT_ID }}
          tailscale-audience: ${{ vars.TAILSCALE_AUDIENCE }}
      # 3: paused, or another run has the lock.
      - run: npx fleet repair --stack STACK_NAME || [ $? = 3 ]
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
