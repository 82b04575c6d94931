/*
 * What people want to do, in the words that they bring from Docker, Compose, Dokku, Coolify, kubectl and Heroku.
 * The CLI reads this table only after a line has failed (cli/lib/line/guesses/). The manual's search reads it too.
 */
import { AS_IMAGE, OTHER_SERVERS } from '../databases/other-servers.ts';

export type Task = {
  /**
   * The starts of command lines, with commas between them. `a|b` is either word, and `[a]` may be missing.
   * A colon in the line counts as a space, and a plural as its singular. The longest match wins, and then the first.
   */
  readonly typed?: string;
  /** Likewise for the search alone, which takes the words in any order. */
  readonly asked?: string;
  /** Words that mean the same everywhere. The first of each row is the manual's. */
  readonly synonyms?: readonly string[];
  /** Other tools' flags, by the commands of Kith that may get them, or `*`. A final `=` marks one that takes a value. */
  readonly flags?: Readonly<Record<string, string>>;
  /** The flag of Kith that means the same. Empty if Kith does that anyway. */
  readonly flag?: string;
  /** The command of Kith that takes the rest of the line. */
  readonly command?: string;
  /** `command` only reads, so Kith runs it. All other guesses get advice. */
  readonly isSafe?: boolean;
  /** The line may be one of `docker run`: flags, an image and its command. */
  readonly takesImage?: boolean;
  /** Its line may have other tools' flags for this command. Their advice then replaces its own. */
  readonly flagsOf?: string;
  /**
   * In its commands, the CLI fills in what it knows: APP, the app's main TYPE, the scale that stops it (`TYPES=0`) or
   * starts it (`TYPES=N`), the wanted copies (`TYPE=2`) and memory (`memory_mib=512`),
   * and an IMAGE with the name of a NEW app for it.
   */
  readonly advice: string;
  /** Replaces `advice` if the line names something in an app, such as a file. */
  readonly forPart?: string;
  /** Replaces `advice` if the line names an app. */
  readonly forApp?: string;
  /** Follows `advice` if the line names neither an app nor a part of one. */
  readonly forProject?: string;
  /** Set if the line may name dynos or a release. See cli/lib/line/guesses/named-parts.ts. */
  readonly verb?: 'stop' | 'restart' | 'rollback';
  /** The section of the manual, below docs/. */
  readonly page: string;
};

const LIST = 'ls|list|report';
const SHOW = 'inspect|describe|info|show|get|status';
const ADD = 'add|create|new';
const REMOVE = 'rm|remove|delete|del|destroy';
const UNIT = 'container|app|service|stack|compose|ps|pod|deployment';
const VOLUME = 'volume|storage|pv|pvc';
const ENV = 'env|environment|variable|secret|configmap';
const HOST = 'node|server|host';
const TLS = 'letsencrypt|https|tls|certbot';
const CRON = 'cron|crontab|cronjob|job';
/** The commands that get the flags of `docker run`. */
const RUN = 'run run:detached deploy apps:create';

const APPS: readonly Task[] = [
  {
    typed: `ls, app|project|resource ls|list, app, project, service|stack|compose ls|list, get all|app|deployment|deploy|service|svc|namespace, deployment`,
    synonyms: ['app application'],
    command: 'apps',
    isSafe: true,
    advice: 'To list apps, run `kith apps`',
    page: 'start/concepts.md',
  },
  {
    typed: `container|pod|dyno|process [${LIST}|ps], ps ${LIST}, get pod|po|container, service|stack|node ps, status, top`,
    asked: 'list|running container',
    flags: { ps: '-a -A --all-namespaces' },
    flag: '--all',
    command: 'ps',
    isSafe: true,
    advice: 'To see what runs, run `kith ps --all`, or `kith ps -a APP` for one app',
    page: 'dynos/running.md#scale-and-restart',
  },
  {
    typed: `inspect|describe|show|url [${UNIT}], ${UNIT} ${SHOW}, app report`,
    command: 'apps:info',
    isSafe: true,
    advice:
      "To see an app and its address, run `kith apps:info -a APP`. For its container's settings, run `kith ps:settings -a APP`",
    page: 'network/names.md#an-apps-address',
  },
  {
    typed: `[${UNIT}] stop|kill|pause|halt|shutdown|suspend`,
    asked: 'turn off, keep stopped',
    advice:
      'To stop dynos and keep them stopped, run `kith ps:scale TYPES=0 -a APP`\nTo start them again, run `kith ps:scale TYPES=N -a APP`',
    forProject: 'To stop a whole Compose project, run `kith compose:down`',
    verb: 'stop',
    page: 'dynos/running.md#scale-and-restart',
  },
  {
    typed: `[${UNIT}] start|unpause|resume`,
    advice: 'To start stopped dynos, run `kith ps:scale TYPES=N -a APP`',
    forProject: 'To start a whole Compose project, run `kith compose:up`',
    page: 'dynos/running.md#scale-and-restart',
  },
  {
    typed: `[${UNIT}|rollout] restart|reload|recreate [deployment], delete pod|po`,
    flags: { 'compose:up': '--force-recreate' },
    command: 'ps:restart',
    verb: 'restart',
    advice: 'To restart an app, run `kith ps:restart -a APP`',
    page: 'dynos/running.md#scale-and-restart',
  },
  {
    typed: `[${UNIT}] scale, replica, autoscale`,
    flags: { 'ps:scale compose:up deploy': '--replicas= --scale=' },
    advice: 'To choose how many copies run, run `kith ps:scale TYPE=2 -a APP`',
    page: 'dynos/running.md#scale-and-restart',
  },
  {
    typed: `[${UNIT}] ${REMOVE} [${UNIT}]`,
    advice:
      'To delete an app with its data, run `kith apps:destroy -a APP`. To only stop it, run `kith ps:scale TYPES=0 -a APP`',
    forPart:
      'To remove a part of an app, see `kith help config`, `kith help domains`, `kith help backups` or `kith help schedule`. For its files, run `kith ps:exec -a APP`',
    page: 'trouble/trash.md',
  },
  {
    typed: `[${UNIT}] exec|enter|ssh|shell|sh|bash|console|terminal|debug`,
    command: 'ps:exec',
    advice: 'To open a shell or run a command in a running app, run `kith ps:exec -a APP`',
    page: 'dynos/running.md#a-shell-in-a-running-dyno',
  },
  {
    flags: { 'ps:exec run': '-i -t --interactive --tty --stdin --rm' },
    flag: '',
    advice: 'Leave it out. Kith connects your terminal, and cleans up afterwards',
    page: 'dynos/running.md#one-off-dynos',
  },
  {
    flags: { 'ps:exec run': '-T --no-TTY' },
    flag: '--no-tty',
    advice: 'Use --no-tty',
    page: 'dynos/running.md#one-off-dynos',
  },
  {
    flags: { 'run ps:exec deploy': '-d --detach' },
    advice: 'Apps always run in the background. For a single command, run `kith run:detached -a APP COMMAND`',
    page: 'dynos/running.md#one-off-dynos',
  },
  {
    typed: 'compose run',
    advice: 'To run a command in a fresh copy of an app, run `kith run -a APP bash`',
    page: 'dynos/running.md#one-off-dynos',
  },
  {
    typed: `[${UNIT}] cp|copy|scp|download`,
    asked: 'copy|download file out',
    advice:
      'To copy a file out of an app, run `kith ps:copy FILE -a APP`\nTo copy one into its volume, run `kith ps:exec -a APP "cat > PATH" < FILE`, or upload it in `kith dashboard`',
    page: 'dynos/running.md#a-shell-in-a-running-dyno',
  },
  {
    typed: 'upload',
    asked: 'copy|put|upload|edit file [volume]',
    advice: "To upload or edit a file in a volume, run `kith dashboard`, and open the app's Data, then Files",
    page: 'data/volumes.md#change-files',
  },
  {
    typed: `${CRON} [${LIST}], get ${CRON}, scheduler`,
    asked:
      'run [script|command|task] every|each [night|day|hour|week|morning], nightly|daily|hourly [script|task]',
    advice:
      'To run a command on a schedule, run `kith schedule:add "0 3 * * *" COMMAND -a APP`. To list the jobs, run `kith schedule -a APP`',
    page: 'dynos/jobs.md',
  },
  {
    typed: 'resource [limit|reserve], limit, memory, cpu, set resource',
    asked: 'limit memory|cpu',
    synonyms: ['memory ram oom'],
    flags: {
      [`${RUN} ps:scale`]:
        '-m= --memory= --cpus= --memory-reservation= --memory-swap= --limit-memory= --limit-cpu=',
    },
    advice:
      'To limit an app with an image or a Dockerfile, run `kith ps:set TYPE memory_mib=512 -a APP`, or the same with cpus=1. Other apps have a size: `kith ps:type -a APP`',
    page: 'dynos/memory.md#memory-and-other-limits-of-images',
  },
  {
    typed: 'health|healthcheck',
    flags: { [RUN]: '--health-cmd= --health-interval= --health-retries= --health-timeout=' },
    advice:
      'To see health checks, run `kith checks -a APP`. To set one, run `kith checks:set TYPE --path /health -a APP`',
    page: 'dynos/health-checks.md',
  },
  {
    typed: 'docker-options [add]',
    flags: {
      [`${RUN} ps:exec`]: '-u= --user= -w= --workdir=',
      [RUN]: '--entrypoint= --hostname= --add-host= --shm-size= --init',
    },
    advice: "To set an image's user, folder, entrypoint and more, see `kith help ps:set`",
    page: 'dynos/containers.md#settings',
  },
  {
    typed: 'autostart',
    asked: 'restart policy|always|unless, start boot',
    flags: { [RUN]: '--restart=' },
    advice: 'Kith restarts every app by itself, after a crash and after a reboot',
    page: 'dynos/running.md#lifecycle',
  },
  {
    typed: 'gpu|device',
    flags: { [RUN]: '--gpus= --device= --cap-add= --privileged' },
    advice: 'For devices and privileges, see `kith help docs/dynos/privileges.md`',
    page: 'dynos/privileges.md',
  },
];

const DEPLOYS: readonly Task[] = [
  {
    typed: 'run, deploy, container|service run|create, create deployment, git from-image',
    asked: 'run|deploy image',
    takesImage: true,
    advice:
      'To run an image, run `kith apps:create NEW --no-remote`, add its variables and volumes, and run `kith deploy IMAGE -a NEW`',
    page: 'deploys/images.md',
  },
  {
    flags: { 'run run:detached deploy': '--name=' },
    advice: 'Give this name to the app',
    page: 'deploys/images.md',
  },
  {
    typed: `[image|${UNIT}] pull|update, set image, watchtower`,
    asked: 'update|upgrade|newer image|container',
    flagsOf: 'deploy',
    advice:
      'To back an app up and pull its newer image, run `kith updates:apply -a APP`. For another image or tag, run `kith deploy IMAGE -a APP`\nTo upgrade Kith itself, see `kith help upgrade`',
    page: 'deploys/updates.md',
  },
  {
    typed: 'image check',
    advice: 'To look for newer images, run `kith updates`',
    page: 'deploys/updates.md',
  },
  {
    typed: 'update undo',
    advice: 'To undo an update with its data, run `kith rollback --with-data -a APP`',
    page: 'deploys/updates.md',
  },
  {
    typed: `image [${LIST}|${SHOW}], get image`,
    command: 'images',
    isSafe: true,
    advice: 'To list the images that apps run, run `kith images`',
    page: 'deploys/images.md',
  },
  {
    typed: '[image|compose|buildx|builder|ps|app] build|rebuild|redeploy, buildx',
    advice:
      'To build and deploy this folder, with or without a Dockerfile, run `kith builds:create -a APP`. For a Compose file, run `kith compose:up`',
    page: 'deploys/dockerfiles.md',
  },
  {
    typed: '[image|compose] push|tag|load|commit',
    advice:
      'To deploy code, run `git push kith main`. To push an image that you have built, see `kith help docs/deploys/images.md#the-registry`',
    page: 'deploys/images.md#the-registry',
  },
  {
    typed: 'registry [login]',
    flags: { login: '-u= --username= -p= --password= --password-stdin' },
    advice: 'To pull private images, run `kith registries:add REGISTRY --username NAME`',
    page: 'deploys/images.md#private-registries',
  },
  {
    typed: 'git sync, github|gitlab|webhook',
    synonyms: ['repository repo'],
    advice: 'To deploy each new commit of a repository, run `kith repo:connect URL -a APP`',
    page: 'deploys/repositories.md',
  },
  {
    typed: '[compose] up, compose, apply, stack deploy',
    command: 'compose:up',
    advice:
      'To run a Compose file, run `kith compose:up`. To deploy code without one, commit it and run `git push kith main`',
    page: 'deploys/compose.md',
  },
  {
    flags: { 'compose:up': '--build --wait' },
    flag: '',
    advice: 'Leave it out. Kith builds what has changed, and waits until the services are up',
    page: 'deploys/compose.md#later-runs',
  },
  {
    flags: { 'compose:up compose:down': '--remove-orphans' },
    advice: 'Leave it out. `kith compose:up` names each service that has left the file',
    page: 'deploys/compose.md#later-runs',
  },
  {
    typed: '[compose] down',
    command: 'compose:down',
    advice:
      'To stop a Compose project, run `kith compose:down`. With -v, it also destroys the apps and their data\nFor an app without a Compose file, run `kith ps:scale TYPES=0 -a APP` to stop it, or `kith apps:destroy -a APP` to delete it',
    forApp: 'To stop only this app, run `kith ps:scale TYPES=0 -a APP`',
    page: 'deploys/projects.md#stop-start-and-destroy',
  },
  {
    typed: 'compose ps|top|status',
    command: 'compose:ps',
    isSafe: true,
    advice: "To list a project's services, run `kith compose:ps`",
    page: 'deploys/projects.md',
  },
  {
    typed: 'compose config|convert, diff',
    advice: 'To check a Compose file and see what it would change, run `kith compose:up --dry-run`',
    page: 'deploys/compose.md#later-runs',
  },
  {
    typed: `[app] ${ENV} [${LIST}|${SHOW}], config ${LIST}|show|view|export, get ${ENV}, printenv`,
    synonyms: ['config configuration', 'variable var'],
    command: 'config',
    isSafe: true,
    advice:
      "To see an app's variables, run `kith config -a APP`. To set one, run `kith config:set KEY=VALUE -a APP`",
    page: 'deploys/config-vars.md',
  },
  {
    typed: `[app] ${ENV} set|update|${ADD}, set|create ${ENV}, setenv, set`,
    flags: { 'deploy apps:create compose:up': '-e= --env= --env-add=', [RUN]: '--env-file=' },
    advice:
      'To set a variable, run `kith config:set KEY=VALUE -a APP`. For a file, run `kith config:set -a APP < .env`',
    page: 'deploys/config-vars.md',
  },
  {
    typed: `[app] ${ENV} unset|${REMOVE}, ${REMOVE} ${ENV}, unset`,
    command: 'config:unset',
    advice: 'To remove a variable, run `kith config:unset KEY -a APP`',
    page: 'deploys/config-vars.md',
  },
  {
    typed: '[rollout|image] history [deployment], app deployment [list], deploy|deployment list',
    command: 'releases',
    isSafe: true,
    advice: "To list an app's deploys, run `kith releases -a APP`",
    page: 'deploys/releases.md',
  },
  {
    typed: `rollout undo [deployment], ${UNIT} rollback, revert`,
    verb: 'rollback',
    advice: 'To go back to the previous release, run `kith rollback -a APP`',
    page: 'deploys/releases.md#roll-back-a-release',
  },
  {
    typed: 'rollout [status] [deployment], [container] wait',
    advice: 'To wait until the newest release is up, run `kith ps:wait -a APP`',
    page: 'deploys/releases.md',
  },
  {
    typed: 'migration',
    synonyms: ['migration migrate'],
    advice:
      'To run a migration once, run `kith run -a APP COMMAND`. For each deploy, see `kith help docs/deploys/releases.md#release-phase`',
    page: 'deploys/releases.md#release-phase',
  },
  {
    typed: 'install|template|marketplace|helm, plugin [install|list]',
    advice:
      'To see ready-made programs, run `kith catalogue`. For databases, run `kith addons:services`. To install Kith itself, see `kith help service:install`',
    page: 'deploys/catalogue.md',
  },
  {
    typed: '[image|container] save, container export',
    advice: 'To save an app and its data as a folder for Docker Compose, run `kith export -a APP`',
    page: 'deploys/export.md',
  },
];

const NETWORK: readonly Task[] = [
  {
    typed: `[${UNIT}] port [${LIST}]`,
    advice:
      "For an app's web address, run `kith apps:info -a APP`. For its other ports, run `kith ports -a APP`",
    page: 'network/ports.md',
  },
  {
    typed: `[${UNIT}] port-forward|forward|tunnel, ps socks|proxy`,
    asked: 'forward local|dyno port, debugger port',
    advice:
      "To reach a dyno's port from your computer, run `kith ps:forward LOCAL:REMOTE -a APP`. Without ports, it leads to the app's database",
    page: 'dynos/running.md#forward-a-port',
  },
  {
    typed: `expose|publish, port ${ADD}|set|map|forward, proxy ports-add|ports-set`,
    asked: 'expose|map|forward|open port',
    flags: { [RUN]: '-p= --publish= -P --publish-all --publish-add= --expose=' },
    advice:
      'A web app needs no port, and `kith apps:info -a APP` shows its address. For a port on the hosts, run `kith ports:publish TYPE OUTSIDE:INSIDE -a APP`',
    page: 'network/ports.md#publish-a-port',
  },
  {
    typed: `network [${LIST}|${SHOW}|${ADD}|connect], link`,
    asked: 'container|app talk|reach|connect other|another',
    flags: { [RUN]: '--network= --net= --link= --network-alias=' },
    advice:
      'Apps in one group reach each other by name. To join one, run `kith names:set NAME --group GROUP -a APP`. To list them, run `kith names --all`',
    page: 'network/ports.md#service-names',
  },
  {
    typed: `domain [${LIST}], ingress|dns|vhost, get ingress`,
    synonyms: ['site website'],
    command: 'domains',
    isSafe: true,
    advice:
      "To list an app's domains, run `kith domains -a APP`. To add one, run `kith domains:add HOSTNAME -a APP`",
    page: 'network/names.md#domains',
  },
  {
    typed: 'domain add|set|create',
    command: 'domains:add',
    advice: 'To give an app a domain, run `kith domains:add HOSTNAME -a APP`',
    page: 'network/names.md#domains',
  },
  {
    typed: `${TLS} [enable|on|${ADD}|${LIST}|auto-renew|cron-job|set], certificate [generate|enable]`,
    synonyms: ['https ssl', 'certificate cert'],
    advice:
      "For certificates from Let's Encrypt, run `kith certs:auto:enable -a APP`. Without a public domain, see `kith help docs/network/https.md`",
    page: 'network/https.md#automatic-certificates',
  },
  {
    typed: 'proxy|nginx|traefik|caddy|redirect',
    advice:
      'Kith has its own reverse proxy. For redirects, headers and timeouts, see `kith help routing:set`. To reach a port from your computer, see `kith help ps:forward`',
    page: 'network/rules.md',
  },
  {
    typed: 'http-auth|basic-auth|basicauth|htpasswd [enable|on], protect',
    asked: 'password protect, password front|visitor',
    advice: 'To ask visitors for a password, run `kith routing:set basic-auth:USER=PASSWORD -a APP`',
    page: 'network/who-may-visit.md#basic-auth',
  },
  {
    typed: 'maintenance enable|disable',
    advice: 'Run `kith maintenance:on -a APP` or `kith maintenance:off -a APP`',
    page: 'network/rules.md#maintenance-and-error-pages',
  },
];

const DATA: readonly Task[] = [
  {
    typed: `[app] ${VOLUME} [${LIST}], get ${VOLUME}`,
    command: 'volumes',
    isSafe: true,
    advice:
      "To list an app's volumes, run `kith volumes -a APP`. Those of all apps are under Data in `kith dashboard`",
    page: 'data/volumes.md',
  },
  {
    typed: `${VOLUME} ${SHOW}`,
    command: 'volumes:info',
    isSafe: true,
    advice: 'To see a volume, run `kith volumes:info NAME -a APP`',
    page: 'data/volumes.md',
  },
  {
    typed: `[app] ${VOLUME} ${ADD}|mount|ensure-directory, mount|persist`,
    asked: '[uploaded|upload] file|upload|data disappear|vanish|gone|lose deploy|restart|redeploy',
    flags: { [RUN]: '-v= --volume= --mount=' },
    advice:
      'To keep files, run `kith volumes:create NAME -a APP`, then `kith volumes:mount NAME TYPE:/PATH -a APP`. For a folder of the host, see `kith help folders:add`',
    page: 'data/volumes.md',
  },
  {
    typed: `${VOLUME} ${REMOVE}|prune, ${REMOVE} ${VOLUME}`,
    command: 'volumes:destroy',
    advice: 'To delete a volume with its files, run `kith volumes:destroy NAME -a APP`',
    page: 'data/volumes.md#destroy-a-volume',
  },
  {
    typed: `database|postgresql|redis [${LIST}], get database`,
    synonyms: ['database db', 'postgresql postgres pg'],
    advice:
      'To list databases, run `kith addons --all`. To add one, run `kith addons:create kith-postgresql -a APP`, or the same with kith-mysql or kith-redis',
    page: 'data/addons.md',
  },
  {
    typed: `postgresql|database ${ADD}|link, addon ${ADD} postgresql|psql|database`,
    advice:
      'To give an app a PostgreSQL database, run `kith addons:create kith-postgresql -a APP`. To share one that exists, run `kith addons:attach ADDON -a APP`',
    page: 'data/addons.md#add-ons',
  },
  {
    typed: `redis ${ADD}|link`,
    advice: 'To give an app a Redis, run `kith addons:create kith-redis -a APP`',
    page: 'data/redis.md',
  },
  {
    typed: `[addon] [${ADD}] mysql|mariadb [${ADD}|link], database ${ADD} mysql|mariadb`,
    advice: 'To give an app a MySQL database, run `kith addons:create kith-mysql -a APP`',
    page: 'data/addons.md#add-ons',
  },
  {
    typed: `[addon] [${ADD}] ${OTHER_SERVERS} [${ADD}|link], database ${ADD} ${OTHER_SERVERS}`,
    advice: AS_IMAGE,
    page: 'data/addons.md#other-servers',
  },
  {
    typed: 'postgresql|mysql|mariadb|redis|database forward|port-forward|tunnel|proxy|expose',
    asked:
      'connect|access database|postgresql|mysql|redis [laptop|outside|remote|computer], database|mysql|postgresql gui|tool, dbeaver|tableplus|pgadmin|datagrip|heidisql',
    advice: "To reach an app's database from your computer, run `kith ps:forward -a APP`",
    page: 'data/addons.md#use-a-database-tool',
  },
  {
    typed: 'postgresql|database connect|enter|shell|console|psql, sql|psql',
    advice: "To open psql on an app's database, run `kith pg:psql -a APP`",
    page: 'data/postgresql.md#query-dump-and-restore',
  },
  {
    typed: 'redis connect|enter|shell, redis-cli',
    advice: "To open an app's Redis, run `kith redis:cli -a APP`",
    page: 'data/redis.md',
  },
  {
    typed: 'mysql|mariadb connect|enter|shell|console|client|query, wp database cli|query',
    flags: { 'mysql:cli': '-e= --execute=' },
    flag: '--command',
    advice: "To open an app's MySQL database, run `kith mysql:cli -a APP`",
    page: 'data/mysql.md#query',
  },
  {
    typed: 'mysql|mariadb export|dump|pull|backup, mysqldump|mariadb-dump, wp database export',
    advice: 'To get a new dump, run `kith mysql:backups:download -a APP`',
    page: 'data/mysql.md#dumps',
  },
  {
    typed: 'mysql|mariadb import|restore|load|push, mysqlimport, wp database import',
    asked: 'phpmyadmin|adminer import|load|dump',
    advice: 'To load a dump, run `kith mysql:backups:restore FILE -a APP`',
    page: 'data/mysql.md#load-a-dump',
  },
  {
    typed: 'mysql|mariadb copy|clone',
    advice:
      'Run `kith mysql:backups:download -a SOURCE -o FILE`, and then `kith mysql:backups:restore FILE -a TARGET`',
    page: 'data/mysql.md#dumps',
  },
  {
    typed: 'postgresql|database export|dump|pull, pg backups capture|url, dump|pg_dump',
    advice: 'To get a new dump, run `kith pg:backups:download -a APP`',
    page: 'data/postgresql.md#dumps',
  },
  {
    typed: 'postgresql|database import|restore|push, pg_restore',
    advice: 'Create a dump with `pg_dump -Fc`, and run `kith pg:backups:restore FILE -a APP`',
    page: 'data/postgresql.md#dumps',
  },
  {
    typed: 'postgresql copy|clone',
    advice:
      'Run `kith pg:backups:download -a SOURCE -o FILE`, and then `kith pg:backups:restore FILE -a TARGET`',
    page: 'data/postgresql.md#dumps',
  },
  {
    typed: 'postgresql reset',
    advice:
      'To replace all data with a dump, run `kith pg:backups:restore FILE --reset -a APP`. For an empty database, create a new add-on',
    page: 'data/postgresql.md#dumps',
  },
  {
    typed: 'postgresql|redis wait',
    advice: 'To wait for a new database, run `kith addons:wait ADDON -a APP`',
    page: 'data/addons.md#add-ons',
  },
  {
    typed: 'pg credentials url',
    advice: 'To see the URL, run `kith config:get DATABASE_URL -a APP`',
    page: 'data/addons.md#names-and-config-vars',
  },
  {
    typed: `postgresql|redis|database ${REMOVE}|unlink, ${REMOVE} postgresql|redis|database|addon`,
    advice:
      'To take a database from an app, run `kith addons:detach NAME -a APP`. To delete it, run `kith addons:destroy NAME -a APP`',
    page: 'data/addons.md#destroy-an-add-on',
  },
  {
    typed: `pg backups info|schedules|schedule|unschedule|cancel|delete, postgresql backup|backup-schedule, backup ${ADD}, snapshot`,
    advice:
      'To list backups and their schedules, run `kith backups -a APP`. To make, schedule or delete one, see `kith help backups`',
    page: 'data/backups.md',
  },
  {
    asked: 'backup usb|external|nas|disk [usb|external] [disk]',
    synonyms: ['disk drive'],
    advice: 'To back up to a disk, run `kith backups:schedule cluster --to HOST:/mnt/FOLDER`',
    page: 'data/backups.md#a-disk-or-a-nas',
  },
  {
    typed: 'file, [backup|volume] find|search|file',
    synonyms: ['lose lost'],
    advice:
      'To find and restore a file, run `kith backups --find NAME`. To browse files, run `kith dashboard`. To find a program, run `kith catalogue`',
    page: 'trouble/lost-data.md#find-a-deleted-file',
  },
  {
    typed: 'kept [open|destroy], addon trash|restore|discard, volume backup destroy',
    advice:
      'To list backups, the trash and kept data, run `kith backups`. Then give an id to `kith backups:restore ID` or `kith backups:destroy ID`',
    page: 'data/backups.md#all-copies',
  },
  {
    typed: 'restore|undelete|undo|recover|trash',
    advice:
      'Deleted a file? Run `kith backups --find NAME`. Destroyed an app? Run `kith apps:restore`. Deployed a bad update? Run `kith rollback -a APP`',
    page: 'trouble/lost-data.md',
  },
];

const MONITORING: readonly Task[] = [
  {
    typed: `[${UNIT}] log|tail, nginx access-logs|error-logs`,
    asked: 'see|show|read|view log',
    command: 'logs',
    isSafe: true,
    advice:
      "To read an app's log, run `kith logs -a APP`. Add --tail to follow it, --num 100 for the last lines, or --dyno web for one process type",
    page: 'monitoring/logs.md',
  },
  {
    typed: '[container] attach',
    asked: 'follow log',
    flags: { logs: '-f --follow' },
    flag: '--tail',
    advice: "To follow an app's log, run `kith logs --tail -a APP`",
    page: 'monitoring/logs.md',
  },
  {
    flags: { logs: '--tail= --lines=' },
    flag: '--num',
    advice: 'For the last lines, run `kith logs --num 100 -a APP`',
    page: 'monitoring/logs.md',
  },
  {
    flags: { logs: '-t --timestamps --show-timestamps --no-log-prefix --no-color' },
    flag: '',
    advice: 'Leave it out. Each line has its time',
    page: 'monitoring/logs.md',
  },
  {
    typed: `[${UNIT}] stats|metrics|usage|monitor|htop, top node|pod`,
    command: 'top',
    isSafe: true,
    advice:
      'To watch the CPU and memory of hosts and apps, run `kith top`. For one app, run `kith ps -a APP`',
    page: 'monitoring/metrics.md',
  },
  {
    flags: { top: '--no-stream' },
    flag: '--once',
    advice: 'Run `kith top --once`',
    page: 'monitoring/metrics.md',
  },
  {
    typed: '[system|get|compose] event, audit',
    command: 'events',
    isSafe: true,
    advice: 'To see what has happened, run `kith events`',
    page: 'monitoring/events.md',
  },
  {
    typed: 'troubleshoot|diagnose',
    asked: '[return|show] [error] 502|503|504, [site] down|crash|unreachable, respond|responding [not]',
    advice: 'To find out what is wrong, run `kith ps -a APP`, `kith logs -a APP` and `kith doctor`',
    page: 'trouble/symptoms.md#an-app-is-down',
  },
  {
    typed: 'notification',
    synonyms: ['notification notify alert'],
    advice: 'To be told of problems, run `kith notify:add URL`',
    page: 'monitoring/alerts.md',
  },
  {
    typed: 'ui|gui|web|portainer|admin',
    advice: 'To open the dashboard, run `kith dashboard`',
    page: 'start/dashboard.md',
  },
  {
    flags: { '*': '--format= --filter= -q --quiet', 'apps ps apps:info': '-o= --output=' },
    advice: 'For output that a script can read, use --json',
    page: 'reference/api.md',
  },
];

const HOSTS: readonly Task[] = [
  {
    typed: `${HOST} [${LIST}], get ${HOST}, [system] df, du|disk|free, system [info], cluster-info`,
    asked: 'disk usage',
    synonyms: ['host machine', 'arm64 arm aarch64'],
    command: 'peers',
    isSafe: true,
    advice: 'To list the hosts with their memory and disk space, run `kith peers`',
    page: 'hosts/hosts.md#disk-space',
  },
  {
    typed: '[system|container|image|builder|network] prune|cleanup|clean|gc, rmi, image rm|remove',
    asked: 'free disk|space [space]',
    advice:
      'Kith removes old containers, images and caches by itself. To do it now, run `kith peers:collect`',
    page: 'hosts/hosts.md#disk-space',
  },
  {
    typed: `${HOST} ${ADD}|join, swarm [init|join|join-token]`,
    advice: 'To add a host to the cluster, run `kith peers:add USER@HOST`',
    page: 'hosts/hosts.md#add-a-host',
  },
  {
    typed: `[${HOST}] drain|cordon|uncordon, ${HOST} update|${REMOVE}, swarm leave`,
    asked: 'move|migration new|another|other host|server|computer',
    advice:
      'To move all apps off a host, run `kith peers:drain HOST`, and undo that with --off. To remove the host, see `kith help peers:remove`',
    page: 'hosts/hosts.md#drain-a-host',
  },
  {
    asked: 'host|server dead',
    synonyms: ['dead die died dies'],
    advice: "To bring a dead host's apps back, see `kith help docs/trouble/dead-host.md`",
    page: 'trouble/dead-host.md',
  },
  {
    asked: 'host|server steal',
    synonyms: ['steal stole stolen theft'],
    advice: 'To lock a stolen host out, see `kith help docs/trouble/stolen.md`',
    page: 'trouble/stolen.md',
  },
  {
    typed: `user|team|ssh-key [${LIST}|${ADD}], adduser|useradd|passwd`,
    synonyms: ['user people person', 'twofactor 2fa mfa', 'forget forgot forgotten'],
    advice:
      'To list users, run `kith members`. To add one, run `kith members:add EMAIL`. To share one app, run `kith access:add EMAIL -a APP`',
    page: 'hosts/people.md#add-and-remove-people',
  },
  {
    typed: 'context, config use-context',
    advice: 'To use another cluster, run `kith login HOST`, or add --host to a command',
    page: 'reference/settings.md#cli-settings',
  },
  {
    typed: 'uninstall',
    advice:
      'To remove Kith from this host, see `kith help service:remove`. For an app, see `kith help apps:destroy`',
    page: 'hosts/hosts.md#uninstall-kith',
  },
];

export const TASKS: readonly Task[] = [...APPS, ...DEPLOYS, ...NETWORK, ...DATA, ...MONITORING, ...HOSTS];
