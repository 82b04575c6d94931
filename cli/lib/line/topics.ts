/** The first word of every command, by subject. `kith help` prints this on one screen. */
export const TOPICS: Readonly<Record<string, readonly string[]>> = {
  Apps: ['apps', 'config', 'maintenance', 'features', 'import', 'export'],
  'Ready-made apps': ['catalogue', 'compose', 'updates'],
  'Deploy code': ['git', 'repo', 'builds', 'buildpacks', 'stack'],
  'Deploy images': ['deploy', 'images', 'registries', 'container'],
  Releases: ['releases', 'rollback', 'pipelines', 'review-apps'],
  Dynos: ['ps', 'run', 'checks', 'schedule'],
  Web: ['domains', 'certs', 'routing', 'zones'],
  Network: ['addresses', 'ports', 'names', 'networks', 'sites'],
  Databases: ['addons', 'pg', 'redis', 'providers'],
  'Files and backups': ['volumes', 'folders', 'protection', 'backups'],
  Monitoring: ['dashboard', 'doctor', 'events', 'logs', 'top', 'notify', 'drains'],
  Hosts: ['peers', 'exposed', 'invite', 'join', 'cluster', 'upgrade', 'service', 'agent'],
  People: ['login', 'logout', 'auth', 'members', 'access', 'tokens'],
  Other: ['heroku', 'completion', 'version', 'help'],
};
