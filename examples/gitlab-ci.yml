# The fleet's jobs for GitLab. Read docs/operate/pull-requests.md first: the job preview has root on every host.
variables:
  NPM_CONFIG_YES: "false" # npx never fetches "fleet", which is somebody else's name at the registry
  GIT_DEPTH: "0" # the check needs the merge request's base, and runs the history of the stack's file
default:
  image: pulumi/pulumi-nodejs
  before_script: [npm ci]
.hosts:
  before_script:
    - npm ci
    - chmod 400 "$FLEET_SSH_KEY" && eval "$(ssh-agent -s)" && ssh-add "$FLEET_SSH_KEY" # a variable of the type File
check:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  script: [npx fleet ci check --stack prod]
preview:
  extends: .hosts
  rules:
    - if: $CI_MERGE_REQUEST_SOURCE_PROJECT_ID && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_MERGE_REQUEST_PROJECT_ID
  script: [npx fleet ci preview --stack prod]
preview-merged:
  extends: .hosts
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  script: [npx fleet ci preview --stack prod --allow-red]
up:
  extends: .hosts
  needs: [preview-merged] # without it, the job could be started before the preview, or after a failed one
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      when: manual
  environment: fleet
  resource_group: fleet
  script: [npx fleet ci guard, npx fleet up --stack prod --yes]
drift:
  extends: .hosts
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  script: [npx fleet ci drift --stack prod]
