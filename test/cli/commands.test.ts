import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { commandNames, findCommand, namesInHelp } from '../../cli/commands.ts';
import { DYNO_SIZES } from '../../src/dyno-sizes.ts';
import { dynoSizeResource } from '../../src/api/dynos/dyno-sizes.ts';
import { NO_LAYOUT } from '../../src/ledger/apps/layout.ts';
import { lookAtSteadiness, type SteadySight } from '../../src/api/deploys/steadiness.ts';
import { runKith, type Ran } from './run-kith.ts';
import { appOf, buildOf, domainOf, drainOf, dynoOf, formationOf, peerOf, releaseOf } from './resources.ts';
import { StubApi, type Answer } from './stub-api.ts';

/** Runs a command line against the stub with a valid token. */
function kith(stub: StubApi, line: string, stdin = ''): Promise<Ran> {
  const env = { KITH_HOST: stub.host, KITH_TOKEN: 'secret', KITH_APP: 'blog' };
  return runKith(line.split(' '), { env, stdin });
}

const buildpack = (url: string, ordinal = 0) => ({
  ordinal,
  buildpack: { url, name: url.replace('urn:buildpack:', '') },
});
const newest = 'GET /apps/blog/releases';
/** A change that makes no release. `config-change.test.ts` has the others. */
const configChange = (vars: Readonly<Record<string, string>>) => {
  const [patch, formation] = ['PATCH /apps/blog/config-vars', 'GET /apps/blog/formation'];
  return {
    api: { [patch]: vars, [newest]: [releaseOf(7)], [formation]: [] },
    asks: [newest, patch, newest, 'GET /kith/apps/blog/config-in-use', formation],
  };
};

/** One case per command: API responses, expected requests and expected output. */
const CONFIG_READS = ['GET /apps/blog/config-vars', 'GET /kith/apps/blog/config-in-use'];

const CASES: readonly {
  readonly line: string;
  readonly stdin?: string;
  readonly api: Readonly<Record<string, Answer>>;
  /** Expected routes in order. Defaults to the keys of `api`. */
  readonly asks?: readonly string[];
  readonly sends?: Readonly<Record<string, unknown>>;
  readonly shows?: string | RegExp;
  readonly says?: string | RegExp;
  readonly status?: number;
}[] = [
  {
    line: 'apps',
    api: { 'GET /apps': [appOf(), appOf({ name: 'shop', maintenance: true })] },
    shows: '=== Apps\n\nblog\nshop (maintenance)\n',
  },
  { line: 'apps', api: { 'GET /apps': [] }, shows: /no apps yet/ },
  {
    line: 'apps:create blog --no-remote',
    api: { 'POST /apps': appOf() },
    sends: { 'POST /apps': { name: 'blog' } },
    shows: /^http:\/\/blog\.localhost:8001\/ \| http:\/\/127\.0\.0\.1:\d+\/blog\.git\n$/,
    says: 'Creating ⬢ blog... done\n',
  },
  {
    line: 'create -b heroku/nodejs -n',
    api: { 'POST /apps': appOf(), 'PUT /apps/app-id/buildpack-installations': [] },
    sends: {
      'POST /apps': {},
      'PUT /apps/app-id/buildpack-installations': { updates: [{ buildpack: 'heroku/nodejs' }] },
    },
    says: 'Creating app... done, ⬢ blog\nSetting buildpack to heroku/nodejs... done\n',
  },
  {
    line: 'apps:info',
    api: {
      'GET /apps/blog': appOf(),
      'GET /apps/blog/dynos': [dynoOf(), dynoOf({ name: 'web.2' }), dynoOf({ type: 'worker' })],
    },
    shows: /=== blog\n\nCreated: +2026[^]*Dynos: +web: 2, worker: 1\n[^]*Slug Size: +3 MiB\n/,
  },
  { line: 'open /about', api: { 'GET /apps/blog': appOf() }, shows: 'http://blog.localhost:8001/about\n' },
  {
    line: 'apps:rename diary',
    api: {
      'PATCH /apps/blog': appOf({ name: 'diary', web_url: 'http://diary.localhost:8001/' }),
      'GET /apps/diary/config-vars': { HOME: 'http://blog.local/a', OTHER: 'http://my-blog.local' },
    },
    sends: { 'PATCH /apps/blog': { name: 'diary' } },
    shows: /^http:\/\/diary\.localhost:8001\/ \| http:\/\/127\.0\.0\.1:\d+\/diary\.git\n$/,
    says: /^Renaming ⬢ blog to ⬢ diary... done\n.*old address is still in HOME, so/,
  },
  {
    line: 'apps:destroy --confirm blog',
    api: {
      'GET /apps/blog': appOf(),
      'DELETE /apps/blog': appOf(),
      'GET /kith/trash/apps': [{ name: 'blog', apps: [appOf()], may_restore: true }],
    },
    says: 'Destroying ⬢ blog... done\nTo undo this within a week, run `kith apps:restore blog`\n',
  },
  {
    line: 'apps:destroy',
    api: {
      'GET /apps/blog': appOf(),
      'GET /kith/apps/blog/rollout': { sites: 2, ordered_at: [], process_types: [], holds: {} },
    },
    status: 2,
    says: /all its sites.*nothing was changed\n ›   Add --confirm blog/,
  },
  {
    line: 'apps:destroy --confirm shop',
    api: { 'GET /apps/blog': appOf() },
    status: 2,
    says: /Expected --confirm "blog", got "shop"/,
  },
  { line: 'maintenance', api: { 'GET /apps/blog': appOf() }, shows: 'off\n' },
  {
    line: 'maintenance:on',
    api: { 'PATCH /apps/blog': appOf({ maintenance: true }) },
    sends: { 'PATCH /apps/blog': { maintenance: true } },
    says: 'Enabling maintenance mode for ⬢ blog... done\n',
  },
  {
    line: 'maintenance:off',
    api: { 'PATCH /apps/blog': appOf() },
    sends: { 'PATCH /apps/blog': { maintenance: false } },
  },
  {
    line: 'config',
    asks: CONFIG_READS,
    api: { 'GET /apps/blog/config-vars': { A: '1', LONG: 'x y' } },
    shows: '=== blog Config Vars\n\nA:    1\nLONG: x y\n',
  },
  {
    line: 'config --shell',
    asks: CONFIG_READS,
    api: { 'GET /apps/blog/config-vars': { A: '1', B: "it's", C: 'redis://h:1', D: 'a\r\n' } },
    shows: `A=1\nB="it's"\nC=redis://h:1\nD='a\r\n'\n`,
  },
  {
    line: 'config:get A',
    asks: CONFIG_READS,
    api: { 'GET /apps/blog/config-vars': { A: '1' } },
    shows: '1\n',
  },
  {
    line: 'config:get B A --shell',
    asks: CONFIG_READS,
    api: { 'GET /apps/blog/config-vars': { A: '1', B: 'x y' } },
    shows: "B='x y'\nA=1\n",
  },
  { line: 'config:get toString', asks: CONFIG_READS, api: { 'GET /apps/blog/config-vars': {} }, shows: '\n' },
  {
    line: 'config:set A=1 B=x=y',
    ...configChange({ A: '1', B: 'x=y', OLD: 'o' }),
    sends: { 'PATCH /apps/blog/config-vars': { A: '1', B: 'x=y' } },
    shows: 'A: 1\nB: x=y\n',
    says: 'Setting A, B on ⬢ blog... unchanged\n',
  },
  {
    line: 'config:set A',
    api: {},
    status: 2,
    says: / ›   Expected KEY=value, got "A"\n ›   Example: `kith config:set KEY=value -a \w+`\n/,
  },
  {
    line: 'config:set',
    stdin: '\uFEFF# mine\r\nA=1\r\nB="x y"\r\n',
    ...configChange({ A: '1', B: 'x y' }),
    sends: { 'PATCH /apps/blog/config-vars': { A: '1', B: 'x y' } },
    shows: 'A: 1\nB: x y\n',
  },
  {
    line: 'config:set',
    stdin: '{\n  "A": "C:\\\\x = y",\n  "B": "it\'s\\n"\n}\n',
    ...configChange({}),
    sends: { 'PATCH /apps/blog/config-vars': { A: 'C:\\x = y', B: "it's\n" } },
  },
  { line: 'config:set', stdin: '{"A": 1}', api: {}, status: 2, says: /the value of "A" is not a string/ },
  {
    line: 'config:set',
    stdin: '{"A": "secret"',
    api: {},
    status: 2,
    says: /begins with "\{" but is not JSON/,
  },
  { line: 'config:set', api: {}, status: 2, says: /No config var specified/ },
  { line: 'config:set 1A=x', api: {}, status: 2, says: /"1A" is not a valid config var name/ },
  {
    line: 'config:unset A B',
    ...configChange({}),
    sends: { 'PATCH /apps/blog/config-vars': { A: null, B: null } },
    says: 'Unsetting A, B on ⬢ blog... unchanged\n',
  },
  {
    line: 'ps:scale',
    api: { 'GET /apps/blog/formation': [formationOf(), formationOf({ type: 'worker', quantity: 0 })] },
    shows: 'web=1:Basic worker=0:Basic\n',
  },
  {
    line: 'ps:scale web=3 worker+1 clock-1:Standard-2X',
    api: { 'PATCH /apps/blog/formation': [formationOf({ quantity: 3 })], 'GET /kith/apps/blog/unplaced': [] },
    sends: {
      'PATCH /apps/blog/formation': {
        updates: [
          { type: 'web', quantity: '3' },
          { type: 'worker', quantity: '+1' },
          { type: 'clock', quantity: '-1', size: 'Standard-2X' },
        ],
      },
    },
    says: 'Scaling dynos... done, now running web at 3:Basic\n',
  },
  {
    line: 'ps:type',
    api: {
      'GET /apps/blog/formation': [formationOf({ quantity: 2 })],
      'GET /dyno-sizes': DYNO_SIZES.slice(0, 4).map(dynoSizeResource),
    },
    shows: /Process Types\n\nTYPE +SIZE +QTY\n[^]*\nweb +Basic +2\n[^]*Standard-2X +1 GB\n/,
  },
  {
    line: 'ps:type web=standard-2x',
    api: {
      'GET /apps/blog/formation': [formationOf({ size: 'Standard-2X' })],
      'PATCH /apps/blog/formation': [formationOf({ size: 'Standard-2X' })],
    },
    sends: { 'PATCH /apps/blog/formation': { updates: [{ type: 'web', size: 'standard-2x' }] } },
    asks: ['GET /apps/blog/formation', 'PATCH /apps/blog/formation', 'GET /apps/blog/formation'],
    says: 'Scaling dynos on ⬢ blog... done\n',
  },
  {
    line: 'ps:type basic',
    api: {
      'GET /apps/blog/formation': [formationOf(), formationOf({ type: 'worker' })],
      'PATCH /apps/blog/formation': [],
    },
    sends: {
      'PATCH /apps/blog/formation': {
        updates: [
          { type: 'web', size: 'basic' },
          { type: 'worker', size: 'basic' },
        ],
      },
    },
    asks: ['GET /apps/blog/formation', 'PATCH /apps/blog/formation', 'GET /apps/blog/formation'],
  },
  {
    line: 'ps:type web:basic',
    api: { 'GET /apps/blog/formation': [formationOf()] },
    status: 2,
    says: /Expected TYPE=SIZE, got "web:basic"/,
  },
  {
    line: 'features',
    api: {
      'GET /apps/blog/features': [{ name: 'log-runtime-metrics', enabled: true, description: 'Lines' }],
    },
    shows: '=== App Features ⬢ blog\n\n[+] log-runtime-metrics  Lines\n',
  },
  {
    line: 'labs:enable log-runtime-metrics',
    api: { 'PATCH /apps/blog/features/log-runtime-metrics': {} },
    sends: { 'PATCH /apps/blog/features/log-runtime-metrics': { enabled: true } },
    says: 'Enabling log-runtime-metrics for ⬢ blog... done\n',
  },
  { line: 'ps:scale web', api: {}, status: 2, says: /Invalid scaling argument "web"/ },
  {
    line: 'ps:restart',
    api: { 'DELETE /apps/blog/dynos': {} },
    says: 'Restarting dynos on ⬢ blog... done\n',
  },
  {
    line: 'restart web.1',
    api: { 'DELETE /apps/blog/dynos/web.1': {} },
    says: 'Restarting web.1 dyno on ⬢ blog... done\n',
  },
  {
    line: 'ps:restart web',
    api: { 'DELETE /apps/blog/formations/web': {} },
    says: 'Restarting web dynos on ⬢ blog... done\n',
  },
  {
    line: 'ps:stop run.12',
    api: { 'GET /apps/blog/formation': [], 'POST /apps/blog/dynos/run.12/actions/stop': {} },
    says: 'Stopping run.12 on ⬢ blog... done\n',
  },
  {
    line: 'ps:stop web',
    api: { 'GET /apps/blog/formation': [], 'POST /apps/blog/formations/web/actions/stop': {} },
  },
  {
    line: 'releases -n 2',
    api: { [newest]: [releaseOf(7, { current: true }), releaseOf(6, { label: 'v6.k3f9' })] },
    shows:
      /^=== blog Releases - Current: v7\n\nV +STATUS +DESCRIPTION +USER +CREATED\n─+[^]*\nv7 +current +Deploy 7 +ada@example\.com +2026[^]*\nv6\.k3f9 +Deploy 6/,
  },
  {
    line: 'releases:info v5',
    api: { 'GET /apps/blog/releases/v5': releaseOf(5), 'GET /apps/blog/releases/r5/config-vars': { A: '1' } },
    shows: /=== Release v5\n\nBy: +ada@example\.com\nChange: +Deploy 5\n[^]*=== v5 Config vars\n\nA: 1\n/,
  },
  {
    line: 'releases:verify',
    api: { 'GET /kith/apps/blog/verify': { checked: 12, problems: [] } },
    shows: /are valid/,
    says: /done, 12 checked/,
  },
  {
    line: 'releases:verify',
    api: { 'GET /kith/apps/blog/verify': { checked: 12, problems: ['v3: bad signature'] } },
    shows: '! v3: bad signature\n',
    status: 1,
  },
  {
    line: 'rollback',
    api: {
      'GET /kith/apps/blog/updates': { points: [] },
      'GET /apps/blog/formation': [],
      [newest]: [releaseOf(7), releaseOf(6, { eligible_for_rollback: false }), releaseOf(5)],
      'POST /apps/blog/releases': releaseOf(8),
    },
    sends: { 'POST /apps/blog/releases': { release: 'r5' } },
    says: /^Rolling back ⬢ blog to v5\.\.\. done, v8\n ›   Warning: Rollback affects code and config vars\. Databases and volumes stay as they are\.\n ›   Warning: To undo it, run: kith rollback v7 -a blog\n$/,
  },
  {
    line: 'rollback',
    api: {
      'GET /kith/apps/blog/updates': { points: [] },
      'GET /apps/blog/formation': [{ canary: { stable: releaseOf(20), release: releaseOf(3), percent: 5 } }],
      [newest]: [releaseOf(20), releaseOf(19)],
      'GET /apps/blog/releases/current': releaseOf(20),
      'POST /apps/blog/releases': releaseOf(21),
    },
    sends: { 'POST /apps/blog/releases': { release: 'r20' } },
    says: /stay as they are\.\n$/,
  },
  ...[
    { failed: [7, 6], release: 'r5', says: /^Skipping v6, which failed\n/ },
    { failed: [6], release: 'r6', says: /v6 has failed before/ },
    { failed: [7, 6, 5], release: 'r6', says: /v6 has failed before/ },
  ].map(({ failed, release, says }) => ({
    line: 'rollback',
    api: {
      'GET /kith/apps/blog/updates': { points: [] },
      'GET /apps/blog/formation': [],
      [newest]: [7, 6, 5].map((n) =>
        releaseOf(n, {
          outcome: failed.includes(n) ? { state: 'failed', cause: 'crash', reason: '' } : null,
        }),
      ),
      'POST /apps/blog/releases': releaseOf(8),
    },
    sends: { 'POST /apps/blog/releases': { release } },
    says,
  })),
  ...[
    { held: [7, 6], says: /^Discarding v7, which failed.*as they are\.\n$/s },
    { held: [6], says: /^Skipping v6/ },
  ].map(({ held, says }) => ({
    line: 'rollback',
    api: {
      'GET /kith/apps/blog/updates': { points: [] },
      'GET /apps/blog/formation': [],
      [newest]: [7, 6, 5, 4].map((n) =>
        releaseOf(
          n,
          held.includes(n)
            ? {
                current: false,
                never_served: true,
                fallback: { id: 'r5', version: 5, label: 'v5', state: 'kept' },
              }
            : {},
        ),
      ),
      ...(held.includes(7) && { 'GET /apps/blog/releases/current': releaseOf(5) }),
      'POST /apps/blog/releases': releaseOf(8),
    },
    sends: { 'POST /apps/blog/releases': { release: 'r5' } },
    says,
  })),
  ...[
    { newer: [{ status: 'failed' }], release: 'r5', says: /^Discarding v6, whose release command failed\n/ },
    { newer: [{ status: 'pending' }, { status: 'failed' }], release: 'r5', says: /v7, .*not ended\n.*v6/ },
    { newer: [{ status: 'failed', rollback: true }], release: 'r4', says: /^Rolling back/ },
  ].map(({ newer, release, says }) => ({
    line: 'rollback',
    api: {
      'GET /kith/apps/blog/updates': { points: [] },
      'GET /apps/blog/formation': [],
      [newest]: [
        ...newer.map((fields, at) =>
          releaseOf(5 + newer.length - at, {
            ...(fields as object),
            current: false,
            eligible_for_rollback: false,
          }),
        ),
        releaseOf(5),
        releaseOf(4),
      ],
      ...(release === 'r5' && { 'GET /apps/blog/releases/current': releaseOf(5) }),
      'POST /apps/blog/releases': releaseOf(8),
    },
    sends: { 'POST /apps/blog/releases': { release } },
    says,
  })),
  ...[true, false].map((may_restore) => ({
    line: 'compose:ps -p notes',
    api: {
      'GET /kith/service-names': [],
      'GET /kith/trash/apps': [{ name: 'notes', apps: [], may_restore }],
    },
    status: 1,
    asks: ['GET /kith/service-names', 'GET /kith/service-names', 'GET /kith/trash/apps'],
    says: may_restore ? /kith apps:restore notes`\n$/ : /as groups\n$/,
  })),
  {
    line: 'rollback v5.k3f9',
    api: {
      'GET /kith/apps/blog/updates': { points: [] },
      'GET /apps/blog/formation': [],
      [newest]: [releaseOf(7, { eligible_for_rollback: false }), releaseOf(6)],
      'GET /apps/blog/releases/v5.k3f9': releaseOf(5),
      'POST /apps/blog/releases': releaseOf(8),
    },
    says: /kith rollback v6 -a blog\n$/,
    sends: { 'POST /apps/blog/releases': { release: 'r5' } },
  },
  {
    line: 'releases:output v5',
    api: {
      'GET /apps/blog/releases/v5': releaseOf(5, {
        output_stream_url: '/apps/blog/releases/v5/output/secret',
      }),
      'GET /apps/blog/releases/v5/output/secret': 'migrated\n',
    },
    shows: /migrated/,
  },
  {
    line: 'releases:output v5',
    api: { 'GET /apps/blog/releases/v5': releaseOf(5) },
    status: 1,
    says: /v5 of blog has no release command/,
  },
  {
    line: 'releases:retry v5',
    api: { 'GET /apps/blog/releases/v5': releaseOf(5), 'POST /apps/blog/releases': releaseOf(8) },
    says: /^Retrying v5 of ⬢ blog\.\.\. done, v8\n$/,
  },
  {
    line: 'rollback',
    api: {
      'GET /kith/apps/blog/updates': { points: [] },
      'GET /apps/blog/formation': [],
      [newest]: [releaseOf(1)],
    },
    status: 1,
    says: /blog has no release to roll back to/,
  },
  {
    line: 'domains',
    api: {
      'GET /apps/blog/domains': [
        domainOf({ kind: 'heroku', hostname: 'blog.localhost', cname: null }),
        domainOf(),
      ],
      'GET /apps/blog': appOf({ local_url: 'http://blog.local/' }),
    },
    says: 'On the local network: blog.local\n',
    shows:
      '=== blog Kith Domain\n\nblog.localhost\n\n=== blog Custom Domains\n\nDOMAIN NAME      DNS TARGET      CERTIFICATE\n───────────────  ──────────────  ───────────\nwww.example.com  blog.localhost\n',
  },
  {
    line: 'domains:add www.example.com',
    api: { 'POST /apps/blog/domains': domainOf(), 'GET /kith/sites': [], 'GET /apps/blog': appOf() },
    sends: { 'POST /apps/blog/domains': { hostname: 'www.example.com', sni_endpoint: null } },
    says: 'Adding www.example.com to ⬢ blog... done\n',
  },
  { line: 'drains', api: { 'GET /apps/blog/log-drains': [] }, shows: /^No drains on ⬢ blog$/m },
  {
    line: 'drains',
    api: { 'GET /apps/blog/log-drains': [drainOf()] },
    shows: /^URL +TOKEN +ADD-ON *\n.*\nsyslog:\/\/logs\.example\.com +d\.1 *\n$/,
  },
  {
    line: 'drains:add syslog://logs.example.com',
    api: { 'POST /apps/blog/log-drains': drainOf() },
    sends: { 'POST /apps/blog/log-drains': { url: 'syslog://logs.example.com' } },
    shows: 'Successfully added drain syslog://logs.example.com (d.1)\n',
  },
  {
    line: 'drains:remove syslog://logs.example.com',
    api: { 'DELETE /apps/blog/log-drains/syslog%3A%2F%2Flogs.example.com': drainOf() },
    shows: 'Successfully removed drain syslog://logs.example.com\n',
  },
  {
    line: 'domains:remove *.example.com',
    api: { 'DELETE /apps/blog/domains/*.example.com': domainOf(), 'GET /apps/blog/config-vars': {} },
  },
  {
    line: 'buildpacks',
    api: { 'GET /apps/blog/buildpack-installations': [buildpack('urn:buildpack:heroku/nodejs')] },
    shows: '=== blog Buildpack\n\nheroku/nodejs\n',
  },
  {
    line: 'buildpacks:set heroku/ruby',
    api: {
      'PUT /apps/blog/buildpack-installations': [buildpack('heroku/ruby')],
      'GET /kith/apps/blog/layout': {},
    },
    sends: { 'PUT /apps/blog/buildpack-installations': { updates: [{ buildpack: 'heroku/ruby' }] } },
    shows: /^Buildpack set\. Next release on blog will use heroku\/ruby\.\n/,
  },
  {
    line: 'buildpacks:add heroku/ruby --index 1',
    api: {
      'GET /apps/blog/buildpack-installations': [buildpack('heroku/nodejs')],
      'PUT /apps/blog/buildpack-installations': [buildpack('heroku/ruby'), buildpack('heroku/nodejs', 1)],
      'GET /kith/apps/blog/layout': {},
    },
    sends: {
      'PUT /apps/blog/buildpack-installations': {
        updates: [{ buildpack: 'heroku/ruby' }, { buildpack: 'heroku/nodejs' }],
      },
    },
    shows: /will use:\n {2}1\. heroku\/ruby\n {2}2\. heroku\/nodejs\n/,
  },
  {
    line: 'buildpacks:remove heroku/nodejs',
    api: {
      'GET /apps/blog/buildpack-installations': [
        buildpack('urn:buildpack:heroku/nodejs'),
        buildpack('heroku/ruby', 1),
      ],
      'PUT /apps/blog/buildpack-installations': [buildpack('heroku/ruby')],
    },
    sends: { 'PUT /apps/blog/buildpack-installations': { updates: [{ buildpack: 'heroku/ruby' }] } },
  },
  {
    line: 'buildpacks:remove heroku/go',
    api: { 'GET /apps/blog/buildpack-installations': [] },
    status: 1,
    says: /heroku\/go is not a buildpack of blog/,
  },
  {
    line: 'buildpacks:clear',
    api: { 'PUT /apps/blog/buildpack-installations': [] },
    sends: { 'PUT /apps/blog/buildpack-installations': { updates: [] } },
    shows: /cleared/,
  },
  {
    line: 'builds',
    api: { 'GET /apps/blog/builds': [buildOf()], 'GET /kith/apps/blog/layout': NO_LAYOUT },
    shows: /build-1 +succeeded +0b0e75c1 +ada@example\.com/,
  },
  {
    line: 'run:detached --size Basic -e A=1 rake db:migrate --trace',
    api: { 'POST /apps/blog/dynos': dynoOf({ name: 'run.12', type: 'run' }), 'GET /apps/blog/releases': [] },
    sends: {
      'POST /apps/blog/dynos': {
        attach: false,
        command: 'rake db:migrate --trace',
        env: { A: '1' },
        size: 'Basic',
      },
    },
    says: /^Running rake db:migrate --trace on ⬢ blog\.\.\. done, run\.12\nRun `kith logs --app blog --dyno run\.12`/,
  },
  {
    line: 'cluster',
    api: {
      'GET /kith/cluster': {
        id: 'c1',
        name: 'home',
        self: { id: 'a', name: 'pi-1' },
        ca_cert: null,
        members: [{ id: 'a', name: 'pi-1' }],
        settings: {},
      },
    },
    shows: /=== home\n\nId: +c1\n/,
  },
  {
    line: 'peers',
    api: {
      'GET /kith/peers': [
        peerOf(),
        peerOf({
          id: 'b',
          name: 'pi-2',
          self: false,
          state: 'down',
          load: null,
          memory_mib: null,
          draining: true,
        }),
      ],
    },
    shows:
      /^PEER +STATE +RUNTIME +DYNOS +LOAD +MEMORY +DISK +API +VERSION\n─[^\n]*\npi-1 \* +alive +process +2 +0\.4 +2\.0\/7\.8 GiB +20\.0\/30\.0 GiB +127\.0\.0\.1:5001 +0\.1\.0\npi-2 +down, draining/,
  },
  {
    line: 'peers',
    api: {
      'GET /kith/peers': [
        peerOf({ relayed: [{ peer: { id: 'b', name: 'pi-2' }, through: { id: 'c', name: 'pi-3' } }] }),
        peerOf({
          id: 'b',
          name: 'pi-2',
          relayed: [{ peer: { id: 'peer-a', name: 'pi-1' }, through: { id: 'c', name: 'pi-3' } }],
        }),
      ],
    },
    shows: /\npi-1 and pi-2 are linked through pi-3\n$/,
  },
  {
    line: 'peers',
    api: { 'GET /kith/peers': [peerOf({ draining: true })] },
    shows:
      /alive, draining.*The drain lasts, even after a reboot, until you run `kith peers:drain pi-1 --off`\n$/s,
  },
  {
    line: 'peers:info pi-1',
    api: {
      'GET /kith/peers/pi-1': peerOf({
        relayed: [{ peer: { id: 'b', name: 'pi-2' }, through: { id: 'c', name: 'pi-3' } }],
      }),
    },
    shows: /Linked through others: +pi-2 through pi-3\n/,
  },
  { line: 'peers:info pi-1', api: { 'GET /kith/peers/pi-1': peerOf() }, shows: /Labels: +zone=attic\n/ },
  {
    line: 'peers:info pi-1',
    api: {
      'GET /kith/peers/pi-1': peerOf({ disk: { free_mib: 0, total_mib: 30_720, trouble: 'full' } }),
    },
    shows: /Dynos: +web\.1 of blog, worker\.2 of shop\n[^]*Disk: +30\.0\/30\.0 GiB, full\n/,
  },
  {
    line: 'ps --all',
    api: {
      'GET /apps': [appOf({ name: 'blog' }), appOf({ name: 'shop' })],
      'GET /apps/blog/dynos': [dynoOf()],
      'GET /kith/apps/blog/unplaced': [],
      'GET /kith/apps/blog/servers': [],
      'GET /apps/shop/dynos': [],
      'GET /kith/apps/shop/unplaced': [{ dyno: 'web.1', reason: 'No peer can run it: 1 is draining' }],
      'GET /kith/apps/shop/servers': [],
      'GET /kith/peers': [],
    },
    shows:
      /^APP +DYNO +STATE +SINCE +PEER\n─[^\n]*\nblog +web\.1 +up +[^\n]*\nshop +web\.1 +unplaced +No peer can run it: 1 is draining\n$/,
  },
  {
    line: 'peers:remove pi-1 --confirm pi-1',
    api: { 'GET /kith/peers/pi-1': peerOf(), 'DELETE /kith/peers/peer-a': peerOf() },
    says: 'Removing pi-1... done\n',
  },
  {
    line: 'peers:remove pi-2 --confirm pi-2',
    api: {
      'GET /kith/peers/pi-2': peerOf({
        name: 'pi-2',
        live_copies: [{ app: 'blog', name: 'data', is_unverified: true }],
      }),
      'POST /kith/apps/blog/volumes/data/live-copy/verifications': { started_at: '2027-01-01T00:00:00.000Z' },
      'GET /kith/apps/blog/volumes': [
        { name: 'data', live_copy: { verification: { verified_at: '2027-01-01T00:00:00.000Z' } } },
      ],
      'DELETE /kith/peers/peer-a': peerOf(),
    },
    status: 0,
    says: /not been verified since it moved.*Verifying data of .*blog... done\nRemoving pi-2... done/s,
  },
  {
    line: 'peers:remove pi-1',
    api: { 'GET /kith/peers/pi-1': peerOf() },
    status: 2,
    says: /Add --confirm pi-1/,
  },
  {
    line: 'peers:remove pi-1 --force',
    api: { 'GET /kith/peers/pi-1': peerOf({ volumes: [{ app: 'blog', name: 'data' }] }) },
    status: 2,
    says: /permanently removes the peer pi-1 and its volumes data of blog/,
  },
  {
    line: 'peers:remove pi-1 --force --confirm pi-1',
    api: { 'GET /kith/peers/pi-1': peerOf(), 'DELETE /kith/peers/peer-a': peerOf() },
    sends: { 'DELETE /kith/peers/peer-a': { force: true } },
  },
  {
    line: 'peers:drain',
    api: {
      'PATCH /kith/peers/~': peerOf({
        dynos: 1,
        draining: true,
        staying: [{ app: 'blog', dyno: 'web.1', volume: 'data' }],
      }),
    },
    says:
      'Moving all dynos elsewhere... done, pi-1 runs only dynos with volumes\n' +
      'web.1 of blog stays: its volume data is on pi-1. To move it: kith volumes:move data PEER -a blog\n' +
      'The drain lasts, even after a reboot, until you run `kith peers:drain pi-1 --off`\n',
  },
  {
    line: 'peers:drain pi-1',
    api: {
      'PATCH /kith/peers/pi-1': peerOf({
        dynos: 1,
        staying: [{ app: 'blog', dyno: 'web.1', volume: 'data' }],
        volumes: [{ app: 'blog', name: 'data', live_copy: 'ash' }],
      }),
    },
    says: /has not moved yet.+on ash.+moves by itself/,
  },
  {
    line: 'peers:drain --off',
    api: { 'PATCH /kith/peers/~': peerOf() },
    sends: { 'PATCH /kith/peers/~': { draining: false } },
    says: 'Ending the drain... done, pi-1 accepts dynos again\n',
  },
  {
    line: 'peers:collect',
    api: {
      'POST /kith/collections': {
        removed_blobs: 2,
        removed_bytes: 3_145_728,
        kept_blobs: 5,
        kept_bytes: 1_048_576,
      },
    },
    says: 'Collecting garbage... done, 3.0 MiB freed; 5 blobs kept (1.0 MiB)\n',
  },
  {
    line: 'invite --ttl 12h',
    api: { 'POST /kith/invites': { token: 'kith-invite', expires_at: '' } },
    sends: { 'POST /kith/invites': { ttl_seconds: 43_200 } },
    shows: 'kith-invite\n',
    says: /admits one host and expires in 12h/,
  },
  { line: 'invite --ttl soon', api: {}, status: 2, says: /Invalid duration "soon"/ },
  {
    line: 'join kith-invite',
    api: {
      'POST /kith/join': { id: 'c0', name: 'pi-2', members: [{}] },
      'GET /kith/cluster': {
        id: 'c1',
        name: 'home',
        self: { id: 'b', name: 'pi-2' },
        ca_cert: '',
        members: [{}, {}],
      },
    },
    sends: { 'POST /kith/join': { token: 'kith-invite' } },
    says: 'Joining... done, home has 2 peers\n',
  },
  {
    line: 'doctor',
    asks: ['GET /kith/doctor', 'GET /kith/peers/~'],
    api: { 'GET /kith/doctor': { problems: [], quarantined: [], losses: [], missing: [], waiting: 0 } },
    shows: 'No problems found.\n',
  },
  {
    line: 'doctor',
    asks: ['GET /kith/doctor', 'GET /kith/peers/~'],
    api: {
      'GET /kith/doctor': {
        problems: [{ id: 'x', severity: 'error', message: 'pi-2 is down', hint: 'Start its agent' }],
        quarantined: [],
        losses: [],
        missing: [],
        waiting: 0,
      },
    },
    shows: '✘ pi-2 is down\n  Start its agent\n',
    status: 1,
  },
  {
    line: 'doctor',
    asks: ['GET /kith/doctor', 'GET /kith/peers/~'],
    api: {
      'GET /kith/doctor': {
        problems: [
          { id: 'x', severity: 'info', message: 'No follower', hint: 'Add one' },
          { id: 'y', severity: 'warning', message: 'Slow disk', hint: 'Replace it' },
          { id: 'z', severity: 'warning', message: 'Mostly 5xx', hint: 'Roll back', hurts_visitors: true },
        ],
        quarantined: [],
        losses: [],
        missing: [],
        waiting: 0,
      },
    },
    shows: /Visitors suffer now\s+! Mostly 5xx.*Other problems\s+! Slow disk.*Advice\s+i No follower/s,
  },
  {
    line: 'doctor',
    asks: ['GET /kith/doctor', 'GET /kith/peers/~'],
    api: {
      'GET /kith/doctor': {
        problems: [
          { id: 'x', severity: 'error', message: 'pi is down', hint: 'Start it', group: 'pi' },
          {
            id: 'y',
            severity: 'error',
            message: 'Pinned',
            hint: 'Unpin',
            group: 'pi',
            remedy: { type: 'unpin' },
          },
        ],
        quarantined: [],
        losses: [],
        missing: [],
        waiting: 0,
      },
    },
    shows: '✘ pi is down\n  - Pinned\n    Unpin\n  Start it\n',
    status: 1,
  },
  { line: 'whoami', api: { 'GET /account': { email: 'ada@example.com' } }, shows: 'ada@example.com\n' },
  {
    line: 'tokens',
    api: {
      'GET /kith/tokens': [
        {
          id: 't1',
          user: 'ada@example.com',
          description: 'laptop',
          created_at: '2026-01-02T11:00:00Z',
          issued_by: null,
        },
      ],
    },
    shows: /t1 +ada@example\.com +laptop +2026/,
  },
  {
    line: 'tokens:create bob@example.com -d phone',
    api: {
      'POST /kith/tokens': { id: 't2', user: 'bob@example.com', role: 'collaborator', token: 'kith-tok' },
    },
    sends: { 'POST /kith/tokens': { user: 'bob@example.com', description: 'phone' } },
    shows: 'kith-tok\n',
  },
  {
    line: 'tokens:revoke t2',
    api: { 'DELETE /kith/tokens/t2': { id: 't2' } },
    says: 'Revoking t2... done\n',
  },
];

test.each(CASES)('kith $line', async ({ line, stdin, api, asks, sends = {}, shows, says, status = 0 }) => {
  await using stub = await StubApi.start();
  for (const [route, answer] of Object.entries(api)) stub.on(route, answer);
  const ran = await kith(stub, line, stdin);
  expect({ status: ran.status, stderr: ran.stderr }).toMatchObject({ status });
  // The stub gathers no evidence, and shows a rollback no config vars.
  const isOptional = (route: string): boolean =>
    route.includes('/evidence?') ||
    route.includes('/unkept-data/ended?') ||
    (line.startsWith('rollback') && route.endsWith('/config-vars'));
  expect(stub.asked.filter((route) => !isOptional(route))).toEqual(asks ?? Object.keys(api));
  for (const [route, body] of Object.entries(sends)) expect(stub.sent(route).body).toEqual(body);
  if (typeof shows === 'string') expect(ran.stdout).toBe(shows);
  if (shows instanceof RegExp) expect(ran.stdout).toMatch(shows);
  if (typeof says === 'string') expect(ran.stderr).toBe(says);
  if (says instanceof RegExp) expect(ran.stderr).toMatch(says);
  for (const { headers } of stub.requests) expect(headers['authorization']).toBe('Bearer secret');
});

test.each(CASES.filter(({ status }) => status === undefined))(
  'kith $line --json prints JSON and nothing else',
  async ({ line, stdin, api }) => {
    await using stub = await StubApi.start();
    for (const [route, answer] of Object.entries(api)) stub.on(route, answer);
    const [name = '', ...rest] = line.split(' ');
    const ran = await kith(stub, [name, '--json', ...rest].join(' '), stdin);
    expect(ran).toMatchObject({ status: 0, stderr: '' });
    expect(() => JSON.parse(ran.stdout)).not.toThrow();
  },
);

test('ps groups dynos by type, shows their peers and lists unplaced dynos', async () => {
  await using stub = await StubApi.start();
  stub
    .on('GET /apps/blog/dynos', [
      dynoOf(),
      // The replacement for the first dyno. The two count as one.
      dynoOf({ id: 'next', state: 'starting' }),
      dynoOf({ id: 'two', name: 'web.2', state: 'starting', peer: { id: 'b', name: 'pi-2' } }),
      dynoOf({ id: 'run', name: 'run.77', type: 'run', command: 'bash' }),
    ])
    .on('GET /apps/blog/formation', [
      formationOf({ quantity: 3 }),
      formationOf({ type: 'worker', quantity: 1, command: 'rake' }),
    ])
    .on('GET /kith/apps/blog/unplaced', [{ dyno: 'worker.1', reason: 'no peer has 512 MB free' }])
    .on('GET /kith/apps/blog/crashes', [])
    .on('GET /kith/apps/blog/usage', [
      { dyno: 'dyno-id', memory_mib: 45.4, memory_quota_mib: 512, load_avg_1m: 0.021 },
    ]);
  const { stdout } = await kith(stub, 'ps');
  expect(stdout.replace(/\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d [+-]\d{4}/g, 'WHEN')).toBe(
    `=== web (Basic): node server.js (2)

web.1: up WHEN (~ 3m ago)         45/512 MB, load 0.02  pi-1
web.1: starting WHEN (~ 3m ago)                         pi-1
web.2: starting WHEN (~ 3m ago)                         pi-2

=== run: one-off processes (1)

run.77: up WHEN (~ 3m ago): bash                        pi-1

=== worker (Basic): rake (1)

worker.1: unplaced - no peer has 512 MB free

`,
  );
  expect((await kith(stub, 'ps worker')).stdout).not.toContain('web.1');
});

test('peers:drain waits until the peer runs no dynos', async () => {
  await using stub = await StubApi.start();
  let left = 3;
  stub.on('PATCH /kith/peers/~', peerOf({ dynos: 3 }));
  stub.on('GET /kith/peers', [peerOf(), peerOf({ name: 'pi-2' })]);
  stub.on('GET /kith/peers/~', (_request: unknown, response: { end: (text: string) => void }) => {
    left -= 1;
    response.end(JSON.stringify(peerOf({ dynos: left })));
  });
  const ran = await kith(stub, 'peers:drain');
  expect(ran.stderr).toBe('Moving all dynos elsewhere... done, pi-1 runs no dynos\n');
  expect(stub.asked).toHaveLength(6);
  left = 1_000;
  const late = await kith(stub, 'peers:drain --timeout 0');
  expect(late).toMatchObject({ status: 1 });
  expect(late.stderr).toContain('pi-1 still runs dynos after 0. Draining continues in the background');
});

test.each([
  [{ buffering_default: 'on' }, ['on (default)']],
  [{ buffering_default: 'on', rules: { buffering: 'off' } }, ['off']],
  [{}, []],
])('routing shows the buffering of %j as %j', async (fields, shown) => {
  await using stub = await StubApi.start();
  stub.on('GET /kith/apps/blog/routing', { rules: {}, private_suffixes: [], from: [], notes: [], ...fields });
  const { stdout } = await kith(stub, 'routing');
  expect(stdout).toMatch(/^keepalive +safe \(default\)$/m);
  expect([...stdout.matchAll(/^buffering +(.*)/gm)].map(([, value]) => value)).toEqual(shown);
});

test('ps:scale warns of dynos that no host can run, and still succeeds', async () => {
  await using stub = await StubApi.start();
  stub.on('PATCH /apps/blog/formation', [formationOf({ quantity: 3 })]);
  expect(await kith(stub, 'ps:scale web=3')).toMatchObject({ status: 0 });
  stub.on('GET /kith/apps/blog/unplaced', [
    { dyno: 'clock.1', reason: 'Waits for a lease', starts_soon: true },
    { dyno: 'web.2', reason: 'No peer has 512 MB free' },
    { dyno: 'web.3', reason: 'No peer has 512 MB free' },
  ]);
  const { status, stderr } = await kith(stub, 'ps:scale web=3');
  expect(status).toBe(0);
  expect(stderr).toMatch(/web\.2 and 1 more cannot start yet.*kith ps -a blog.*\n.*No peer has 512 MB free/);
});

test('peers:drain says before it waits that the only host keeps its dynos', async () => {
  await using stub = await StubApi.start();
  const peer = peerOf({ dynos: 1 });
  stub.on('PATCH /kith/peers/~', peer).on('GET /kith/peers/~', peer).on('GET /kith/peers', [peer]);
  const { status, stderr } = await kith(stub, 'peers:drain --timeout 0');
  expect(status).toBe(1);
  expect(stderr).toMatch(/pi-1 is the only host.*kith peers:drain pi-1 --off.*\nMoving all dynos/);
});

/** Lets the stub judge v7's dynos as an agent does. */
function onSteadiness(
  stub: StubApi,
  formation: SteadySight['formation'],
  look: () => SteadySight['dynos'],
): void {
  const sight = { release: releaseOf(7), formation, type: undefined, steadyMs: 0, isPatient: false };
  stub.on(newest, [releaseOf(7)]).on('GET /apps/blog/formation', formation);
  stub.on(
    'GET /kith/apps/blog/releases/r7/*',
    (_request: unknown, response: { end: (text: string) => void }) =>
      response.end(
        JSON.stringify(lookAtSteadiness(new Map(), { ...sight, dynos: look(), wallMs: Date.now() }, 0)),
      ),
  );
}

test('ps:wait returns when all dynos run the newest release', async () => {
  await using stub = await StubApi.start();
  let looks = 0;
  onSteadiness(stub, [formationOf({ quantity: 2 })], () => {
    looks += 1;
    const old = dynoOf({ name: 'web.2', release: { id: 'r6', version: 6 } });
    return [dynoOf(), looks < 3 ? old : dynoOf({ name: 'web.2' })];
  });
  const ran = await kith(stub, 'ps:wait');
  expect(ran).toMatchObject({ status: 0, stderr: expect.stringMatching(/v7\.\.\. done\n$/) });
  expect(looks).toBe(3);
});

test('ps says on stderr why a dyno crashed that is up again', async () => {
  await using stub = await StubApi.start();
  const { peer, updated_at } = dynoOf();
  const crash = { dyno: 'web.1', reason: 'exited with status 1', peer, count: 2, last_at: updated_at };
  stub
    .on('GET /apps/blog/formation', [formationOf()])
    .on('GET /apps/blog/dynos', [dynoOf()])
    .on('GET /kith/apps/blog/unplaced', [])
    .on('GET /kith/apps/blog/crashes', [{ ...crash, last_lines: ['KeyError'] }]);
  const { stdout, stderr } = await kith(stub, 'ps');
  expect(stderr).toMatch(/web\.1 exited with status 1: 2 times, last on .*\n {4}KeyError\n/);
  expect(stdout).not.toContain('exited');
});

test('ps:wait warns if the app has no code yet', async () => {
  await using stub = await StubApi.start();
  stub.on(newest, []).on('GET /apps/blog/formation', []).on('GET /apps/blog/dynos', []);
  expect((await kith(stub, 'ps:wait')).stderr).toContain('no code to run yet');
});

test('ps:wait does not count a dyno that a restart or setting has outdated', async () => {
  await using stub = await StubApi.start();
  onSteadiness(stub, [formationOf()], () => [dynoOf({ outdated: true })]);
  expect((await kith(stub, 'ps:wait --timeout 0s')).stderr).toContain('Not every dyno runs v7');
});

test('ps:wait fails if a dyno keeps crashing or there are no process types', async () => {
  await using stub = await StubApi.start();
  const crashed = dynoOf({ state: 'crashed', crashes: 4, last_end: 'exited with status 1' });
  onSteadiness(stub, [formationOf()], () => [crashed]);
  const ran = await kith(stub, 'ps:wait');
  expect(ran.status).toBe(1);
  expect(ran.stderr).toContain('web.1 keeps crashing: it exited with status 1');
  expect(ran.stderr).toContain('kith logs --dyno web.1');
  onSteadiness(stub, [], () => []);
  const idle = await kith(stub, 'ps:wait');
  expect(idle.status).toBe(0);
  expect(idle.stderr).toContain('Nothing to run: v7 declares no process type');
});

test('releases requests the given number of releases, newest first', async () => {
  await using stub = await StubApi.start();
  stub.on(newest, []);
  await kith(stub, 'releases -n 3');
  expect(stub.sent(newest).headers['range']).toBe('version ..; order=desc,max=3');
});

test('join reads a token from stdin', async () => {
  await using stub = await StubApi.start();
  stub.on('POST /kith/join', { id: 'c0', name: 'pi-2', members: [] });
  stub.on('GET /kith/cluster', { id: 'c1', name: 'home', members: [] });
  await runKith(['join', '-'], { env: { KITH_HOST: stub.host }, stdin: 'kith-invite\n' });
  expect(stub.sent('POST /kith/join').body).toEqual({ token: 'kith-invite' });
});

test('join waits for the agent to restart, even if it already knows of its admission', async () => {
  await using stub = await StubApi.start();
  const place = {
    id: 'c1',
    name: 'home',
    self: { id: 'b', name: 'pi-2' },
    members: [{ id: 'b' }, { id: 'c' }],
  };
  let asked = 0;
  stub.on('POST /kith/join', { ...place, members: [], run: 'r1' });
  stub.on('GET /kith/cluster', (_, response) => {
    asked += 1;
    response.end(JSON.stringify({ ...place, run: asked < 3 ? 'r1' : 'r2' }));
  });
  const ran = await runKith(['join', 'kith-invite'], { env: { KITH_HOST: stub.host } });
  expect(ran.stderr).toBe('Joining... done, home has 2 peers\n');
  expect(asked).toBe(3);
});

test('every command file is registered exactly once', () => {
  const files = readdirSync(join(import.meta.dirname, '..', '..', 'cli', 'commands'));
  const listed = commandNames().map((name) => `${name.replaceAll(':', '-')}.ts`);
  expect(listed.toSorted()).toEqual(files.toSorted());
});

test('every command loads and its help fits in 80 columns', async () => {
  for (const name of commandNames()) {
    const { status, stdout } = await runKith(['help', name]);
    expect({ name, status }).toEqual({ name, status: 0 });
    expect(stdout).toContain(`$ kith ${name}`);
    const tooWide = stdout.split('\n').filter((line) => line.length > 80);
    expect({ name, tooWide }).toEqual({ name, tooWide: [] });
    expect((await findCommand(name)?.load())?.run ?? (await findCommand(name)?.load())?.runRaw).toBeTypeOf(
      'function',
    );
  }
});

test('help --all lists all commands, and --help describes one', async () => {
  const { stdout } = await runKith(['help', '--all']);
  for (const name of namesInHelp()) expect(stdout).toContain(`  ${name} `);
  for (const line of stdout.split('\n')) expect(line.length).toBeLessThanOrEqual(80);
  expect((await runKith(['ps:scale', '--help'])).stdout).toContain('-a, --app APP');
});

test("stack -a shows an app's stack and that of its next build", async () => {
  await using api = await StubApi.start();
  api.on('GET /apps/blog', {
    name: 'blog',
    stack: { name: 'heroku-24' },
    build_stack: { name: 'container' },
  });
  api.on('GET /kith/apps/blog/stack-hold', { behind: null });
  const { stdout } = await runKith(['stack', '-a', 'blog'], {
    env: { KITH_HOST: api.host, KITH_TOKEN: 'secret' },
  });
  expect(stdout).toBe('⬢ blog has the stack heroku-24. Its next build uses container.\n');
});

test('an unknown command exits with status 127 and a suggestion', async () => {
  expect(await runKith(['ps:sclae'])).toEqual({
    status: 127,
    stdout: '',
    stderr: ' ›   ps:sclae is not a kith command\n ›   Did you mean `kith ps:scale`?\n',
  });
  const early = await runKith(['--host', '10.0.0.2', 'peers']);
  expect(early).toMatchObject({ status: 127, stderr: expect.stringContaining('flags after the command') });
});

test.each([[['']], [['help', '']]])(
  'an empty name, as from an unset variable, is shown: %j',
  async (words) => {
    expect(await runKith(words)).toMatchObject({
      status: 127,
      stderr: expect.stringContaining('"" is not a kith command'),
    });
  },
);

test.each(['tomorrow:set on', 'apps --tomorrow', 'help tomorrow', 'doctor', 'doctor --json'])(
  '`kith %s` says only on stderr that the cluster is newer',
  async (line) => {
    const against = async (version: string): Promise<Ran> => {
      await using api = await StubApi.start();
      api.on('GET /kith/peers/~', peerOf({ version }));
      api.on('GET /kith/doctor', { problems: [], quarantined: [], losses: [], missing: [] });
      return await kith(api, line);
    };
    const usual = await against('0.1.0');
    expect(usual.stderr).not.toContain('older');
    const stderr = expect.stringContaining('is older than its cluster (99.0.0)');
    expect(await against('99.0.0')).toEqual({ ...usual, stderr });
  },
);

test.each(['help', 'help files', 'files', 'find', 'restore', 'undelete'])(
  '`kith %s` leads to the search for a file',
  async (line) => {
    const { stdout, stderr } = await runKith(line.split(' '));
    expect(stdout + stderr).toContain('kith backups --find NAME');
  },
);

test.each(['bash', 'zsh', 'fish'])('completion for %s names the commands', async (shell) => {
  const { status, stdout } = await runKith(['completion', shell]);
  expect(status).toBe(0);
  expect(stdout).toContain(shell === 'zsh' ? String.raw`ps\:scale` : 'ps:scale');
});

test('without a command, prints the help', async () => {
  expect(await runKith([])).toEqual(await runKith(['help']));
});

test('`kith schedule --dyno` needs a job, and selects that run in JSON too', async () => {
  await using api = await StubApi.start();
  api.on('GET /kith/apps/blog/jobs/abc', { runs: [{ dyno: 'scheduler.1' }, { dyno: 'scheduler.2' }] });
  expect((await kith(api, 'schedule --dyno scheduler.2 -a blog')).stderr).toContain('needs the id of a job');
  const { stdout } = await kith(api, 'schedule abc --dyno scheduler.2 -a blog --json');
  expect(JSON.parse(stdout)).toEqual({ runs: [{ dyno: 'scheduler.2' }] });
});

test.for([
  ['warns that its backups are lost', '2026-01-01T03:00:00Z', true],
  ['says nothing of backups if it has none', null, false],
] as const)('the question before a site is removed %s', async ([, last_at, warns]) => {
  const site = { id: 'a1', name: 'leeds', side: 'office', office_backup: { last_at } };
  await using stub = await StubApi.start();
  stub.on('GET /kith/sites/leeds', site);
  const { stderr } = await kith(stub, 'sites:remove leeds');
  expect(stderr).toContain('Add --confirm leeds');
  expect(stderr.includes('kith sites:add leeds --replace')).toBe(warns);
});
