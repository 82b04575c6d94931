/*
 * Hints are written for a terminal, so the commands in them are looked up here.
 * A command stays if the dashboard cannot do the same.
 */
import type { Remedy } from '../../src/monitoring/problems/remedy.ts';

export type HintPart = { readonly text: string; readonly link?: string };

/** The problem's app, and the button that the reader has. */
type Context = { readonly app?: string | undefined; readonly button?: Remedy['type'] | undefined };

/** The commands that each button stands for. Null marks a link to a page. */
const BUTTONS: Readonly<Record<Remedy['type'], string | null>> = {
  add_address: 'addresses:add',
  add_follower: '(pg|redis):follow',
  build_stack: 'stack:build',
  choose: null,
  close_port: 'ports:close',
  create_addon: 'addons:create',
  deploy_repository: 'repo:deploy',
  detach_addon: 'addons:detach',
  discard_addon: 'backups:destroy',
  end_drain: 'peers:drain',
  end_schedule: 'backups:unschedule',
  end_share: 'volumes:unshare',
  end_stack_hold: 'stack:hold --off',
  free_space: 'peers:collect',
  hold_stack: 'stack:hold',
  invite_host: 'invite',
  keep_data: 'volumes:create',
  keep_port: 'ports:open',
  leave_group: 'names:leave',
  leave_pipeline: 'pipelines:remove',
  open_web_ports: 'cluster:set',
  order_certificates: 'certs:auto:refresh',
  order_wildcard: 'certs:cluster:(add|rotate)',
  promote_follower: '(pg|redis):switch',
  recover_volume: 'volumes:recover',
  remove_rule: 'routing:unset',
  rename_addon: 'addons:rename',
  rename_app: 'apps:rename',
  replicate_volume: 'volumes:replicate',
  retire_host: 'peers:recover',
  retry_release: 'releases:retry',
  reuse_connections: 'routing:set',
  revoke_issued: 'tokens:revoke',
  revoke_token: 'tokens:revoke',
  rotate_https: 'certs:cluster:rotate',
  run_backup: 'backups:run',
  run_job: 'schedule:run',
  schedule_backups: 'backups:schedule',
  separate_redis: 'redis:separate',
  start_process: 'ps:scale',
  stop_dyno: 'ps:stop',
  tell_url: 'catalogue:(set|update)',
  test_channel: 'notify:test',
  unpin: 'ps:unpin',
  unpublish_port: 'ports:unpublish',
  update_image: 'deploy',
  update_server: 'providers:run',
  upgrade: null,
};

/** Commands, their route, and its name. `@` is the app's page. The first row that fits counts. */
const PAGES: readonly (readonly [string, string, string])[] = [
  ['logs', '@/logs', 'the log'],
  ['events', '@/events', 'the events'],
  ['events', 'events', 'the events'],
  ['ps', '@/dynos', 'the dynos'],
  ['checks', '@/dynos', 'the health checks'],
  ['ps:(scale|type)', '@/dynos', 'Dynos › Scale'],
  ['ps:restart', '@/dynos', 'Dynos › Restart'],
  ['ps:stop', '@/dynos', 'Dynos › Stop'],
  ['schedule', '@/jobs', 'the jobs'],
  ['releases(:output)?', '@/releases', 'the releases'],
  ['releases:retry .*--force', '@/releases', 'Releases › Run regardless'],
  ['releases:retry v\\S+', '@/releases', 'Releases › Retry'],
  ['rollback .*--with-data', '@/updates', 'Updates › Way back'],
  ['rollback', '@/releases', 'Releases › Roll back'],
  ['builds(:output)?', '@/builds', 'the builds'],
  ['updates:apply', '@/updates', 'Updates › Update'],
  ['config:get', '@/config', 'the config vars'],
  ['access', '@/access', 'the collaborators'],
  ['certs(:auto|:update)?', '@/network', 'Network › Certificates'],
  ['routing(:set|:unset)?', '@/network', 'Network › Routing rules'],
  ['ports:unpublish', '@/network', 'Network › Published ports'],
  ['volumes(:info)?', '@/data', 'the volumes'],
  ['volumes:move', '@/data', 'Volumes › Move'],
  ['help volumes:move', 'data', 'the Data page'],
  ['help backups:schedule', 'data/backups', 'Data › Backups'],
  ['volumes:replicate', '@/data', 'Volumes › Live copy'],
  ['backups:download', '@/files', 'Data › Files'],
  ['backups(:restore|:destroy)?', '@/data', 'Data › Backups and trash'],
  ['backups:(run|schedule|unschedule)', '@/data', 'Data › Backup schedules'],
  ['backups(:run|:schedule|:unschedule)?', 'data/backups', 'Data › Backups'],
  ['pg:outliers', '@/data', 'the Storage page'],
  ['(pg|redis|mysql):(info|follow)', 'data/servers', 'Data › Database servers'],
  ['(pg|redis):switch(?!.* --peer)', 'data/servers', 'Data › Promote'],
  ['peers(:info)?|upgrade(:status)?', 'hosts', 'the Hosts page'],
  ['peers:remove(?!.* --stolen)', 'hosts', 'Hosts › Remove'],
  ['peers:remove', 'hosts', 'Hosts › Report as stolen'],
  ['(help )?peers:replace', 'hosts', 'Hosts › Replace'],
  ['peers:drain', 'hosts', 'Hosts › Drain'],
  ['invite', 'hosts', 'Hosts › Invite a host'],
  ['exposed', 'hosts', 'Hosts › Exposed secrets'],
  ['upgrade:retry', 'hosts', 'Hosts › Retry the upgrade'],
  ['upgrade:finish', 'hosts//upgrade', 'Hosts › Finish the upgrade'],
  ['addresses', 'network', 'the Network page'],
  ['tokens(:create)?', 'people', 'People › Tokens'],
  ['notify', 'notifications', 'the Notifications page'],
  ['sites', 'sites', 'the Sites page'],
  ['sites:deploy .*--retry', 'sites', 'Sites › Retry'],
  ['sites:deploy .*--skip', 'sites', 'Sites › Skip'],
];

/** Replaces each command in a problem's text with the button or the page that does the same. */
export function withoutCommands(text: string, context: Context): readonly HintPart[] {
  const parts: HintPart[] = [];
  let from = 0;
  for (const { 0: whole, 1: command = '', index } of text.matchAll(/`kith ([^`]+)`/g)) {
    const place = placeOf(command, context);
    if (place === null) continue;
    const startsSentence = /(?:^|\. )$/.test(text.slice(0, index));
    parts.push(
      { text: leadTo(text.slice(from, index), place) },
      startsSentence ? { ...place, text: place.text.replace(/^t/, 'T') } : place,
    );
    from = index + whole.length;
  }
  return [...parts, { text: text.slice(from) }];
}

function placeOf(command: string, { button, ...context }: Context): HintPart | null {
  const fits = (pattern: string): boolean => new RegExp(`^(?:${pattern})(?: |$)`).test(command);
  if (fits('.* --(verify|site)|.*:follow.* --off')) return null;
  const covered = button && BUTTONS[button];
  if (covered && fits(covered)) return { text: 'the button below' };
  const page = /^help (docs\/[\w/-]+\.md)$/.exec(command)?.[1];
  if (page !== undefined) return { text: 'the manual', link: `#/manual/${page}` };
  const app = / (?:-a|--app) ([a-z][\w~-]*)/.exec(command)?.[1] ?? context.app;
  const row = PAGES.find(
    ([pattern, route]) => fits(pattern) && (app !== undefined || !route.startsWith('@')),
  );
  return row === undefined ? null : { text: row[2], link: `#/${row[1].replace('@', `apps/${app}`)}` };
}

/** Fits the words before a command to its replacement. */
function leadTo(lead: string, { text, link }: HintPart): string {
  const located =
    link === undefined ? lead : lead.replace(/\b((?:See|Read|Look|Follow) [^.]*)(?::| with) $/, '$1 in ');
  return located
    .replace(/ (?:in|with) $/, (word) =>
      text.endsWith(' page') ? ' on ' : text.includes('›') ? ' under ' : word,
    )
    .replace(/\brun $/, 'use ')
    .replace(/\bRun $/, 'Use ')
    .replace(/\b(To [^.]*): $/, '$1, use ')
    .replace(/: $/, ' with ');
}
