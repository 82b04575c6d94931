x-kith:
  summary: Git hosting with issues and pull requests
  source: https://github.com/go-gitea/gitea
  memory: 1g
  memory_source: https://docs.gitea.com/
  notes:
    - Open it now, because the first visitor creates the administrator.
    - Clone and push over HTTP or HTTPS. For SSH, run `kith ports:publish web 2222:22 --allow everyone -a ${COMPOSE_PROJECT_NAME}` and `kith config:set GITEA__server__DISABLE_SSH=false GITEA__server__SSH_PORT=2222 -a ${COMPOSE_PROJECT_NAME}`.
    - Its users' webhooks can reach your home network, so turn off registration before you open it to strangers.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
    image: docker.gitea.com/gitea:latest
    ports: [3000]
    mem_reservation: 640m
    environment:
      TZ: ${TZ}
      GITEA__server__ROOT_URL: ${URL}/
      GITEA__server__DOMAIN: ${URL_HOSTNAME}
      GITEA__server__DISABLE_SSH: 'true'
      # Sets git's core.fsync. Without it, a power cut soon after a push leaves a broken repository.
      GITEA__git_0X2E_config__core_0X2E_fsync: all
      # Version 28 replaces `external` by the lax mode, and versions before 1.27 read only the section `webhook`.
      GITEA__security__EGRESS_MODE: lax
      GITEA__security__ALLOWED_HOST_LIST: external,private
      GITEA__webhook__ALLOWED_HOST_LIST: external,private
    volumes:
      - data:/data

volumes:
  data:
