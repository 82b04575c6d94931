import { readFileSync } from 'node:fs';
import { globSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { expect, test } from 'vitest';

const root = resolve(import.meta.dirname, '..');

/** Every import of our own files, as [from, to] relative to the root. */
function ownImports(pattern: string, skipped: RegExp | '' = ''): [string, string][] {
  return globSync(pattern, { cwd: root }).flatMap((file) => {
    const text = readFileSync(join(root, file), 'utf8').replace(skipped, '');
    const found = [...text.matchAll(/(?:from|import)\s*\(?'(\.{1,2}\/[^']+)'/g)];
    return found.map(([, path = '']): [string, string] => [
      file,
      relative(root, resolve(root, dirname(file), path)),
    ]);
  });
}

/** Such as `agent/boot` or `src/data/volumes`. The folders of `sites` count as one. */
const folderOf = (file: string): string =>
  /^\w+\/(?:(?:hosts|deploys|dynos|network|data|monitoring)\/)?[^/]+/.exec(file)?.[0] ?? file;

test('the core does not import the agent or the CLI', () => {
  const wrong = ownImports('src/**/*.ts').filter(([, to]) => !to.startsWith('src/'));
  expect(wrong).toEqual([]);
});

test('the core uses no sockets, files, clocks or randomness', () => {
  const modules =
    /from 'node:(?!buffer'|crypto'|stream'|http')[^']+'|Date\.now\(|performance\.now\(|Math\.random\(|random(?:Bytes|UUID|Int)\(/;
  const wrong = globSync('src/**/*.ts', { cwd: root }).filter((file) => {
    const code = readFileSync(join(root, file), 'utf8').replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, '');
    return modules.test(code);
  });
  expect(wrong).toEqual([]);
});

test('the CLI imports the core and outside/, and never the agent', () => {
  const wrong = ownImports('cli/**/*.ts').filter(([, to]) => !/^(?:src|outside|cli)\//.test(to));
  expect(wrong).toEqual([]);
});

test("the CLI's library imports no command", () => {
  expect(ownImports('cli/lib/**/*.ts').filter(([, to]) => to.startsWith('cli/commands/'))).toEqual([]);
});

test('outside/ imports only the core', () => {
  const wrong = ownImports('outside/**/*.ts').filter(([, to]) => !/^(?:src|outside)\//.test(to));
  expect(wrong).toEqual([]);
});

test('HTTP requests that leave the cluster go through send()', () => {
  const client =
    /^import (?!type )(?:[^;]*\b(?:request|get|Agent)\b[^;]*|[^{;]*) from 'node:https?'|\('node:https?'\)|'(?:undici|axios)'/m;
  const found = globSync('{agent,cli}/**/*.ts', { cwd: root }).filter((file) =>
    client.test(readFileSync(join(root, file), 'utf8')),
  );
  // These reach only dynos, peers and the open link to a site. The linter forbids `fetch`.
  expect(found.toSorted()).toEqual([
    'agent/api/tunnel/steps-at-site.ts',
    'agent/dynos/health/probe-http.ts',
    'agent/network/router/http2/dyno-bridge.ts',
    'cli/lib/api/open-request.ts',
  ]);
});

/** The files that start a process without outside/run.ts, by reason. */
const DIRECT_SPAWNS = {
  'supervises a process of Kith over IPC': [
    'agent/{api/installs/child,hosts/upgrades/supervisor}.ts',
    'agent/network/router/{control/succession,workers/worker}.ts',
    'agent/data/backups/folder-helper/folder-helper.ts',
  ],
  'asks git synchronously, while modules load': ['outside/build.ts'],
  'asks git while it plans a project, which is synchronous': [
    'cli/lib/deploys/compose/file/windows-checkout.ts',
  ],
  'supervises a dyno': ['agent/dynos/runtimes/keeper/kept-dyno.ts'],
  'starts a guard that must outlive its parent': [
    'agent/dynos/runtimes/{freezing/thaw-guard,keeper/orphan-killer}.ts',
  ],
  'keeps one helper for all requests': [
    'agent/{dynos/folders/look-helper,network/network-helper/addresses/renewer}.ts',
  ],
  'connects git to a client, and to the push hook': ['agent/deploys/git/git-process.ts'],
  'hands over the terminal and forwards signals': ['cli/lib/heroku/pass-through.ts'],
};

test('programs are started through outside/run.ts', () => {
  const found = globSync('{agent,cli,outside}/**/*.ts', { cwd: root, exclude: ['outside/run.ts'] }).filter(
    (file) => /^(?!import type ).*'node:child_process'/m.test(readFileSync(join(root, file), 'utf8')),
  );
  expect(found.toSorted()).toEqual(globSync(Object.values(DIRECT_SPAWNS).flat(), { cwd: root }).toSorted());
});

/** A repeating timer that outlives its function, or a loop that runs until its signal aborts. */
const LOOP =
  /(?<!using _ = )setInterval\(|(?<![.\w]|function )every\(|(?:while \(|; )!\S*\.aborted|while \(await \S+\.when\(/;

/** The files of agent/ that keep a loop outside agent/lib/chores, by reason. */
const OWN_LOOPS = {
  'runs in a process or thread that has no runner': [
    'data/{volume-snapshots/{main,watch-main},live-copy-engine/files/source-files}.ts',
    'network/network-helper/main.ts',
    'lib/processes/return-memory.ts',
  ],
  'times a lease, a vote or a failover': [
    '{boot/keep-leases,data/{lib/roles/voters,live-copies/feed-loop},peer/disks/disk-watch}.ts',
    'dynos/{one-offs/one-off-leases,runtimes/{docker/engine-watch,process/keeper-link}}.ts',
  ],
  'serves open connections': [
    'api/{dashboard/terminal-socket,log-stream,open-streams,output-stream,tracked-server}.ts',
    '{hosts/blobs/blob-offer,lib/{carry,close-when-reset},data/live-copy-engine/wire}.ts',
    'monitoring/logs/{news-asker,tail-session}.ts',
    '{dynos/runtimes/docker/docker-dyno,sites/{entrance/lane-pool,link/connection}}.ts',
  ],
  'ends with one job': [
    'data/backups/{folder-helper/folder-helper,host-folders/hold-databases}.ts',
    'boot/joining/{join-status,refill-store}.ts',
    'data/backups/{cluster/watching-hosts,test-restores/within-budget}.ts',
    '{lib/waiting/unless-late,dynos/one-offs/end-dyno,peer/dyno-manager}.ts',
    'deploys/{builds/release-slug,release-phase/release-runner}.ts',
  ],
  'works on a duty, which the runner starts, retries and reports': [
    'data/{backups/{wal-history/history-duty,test-restores/proofs},protection/apply-policy}.ts',
    'monitoring/log-drains/{log-drains,http-sender,syslog-sender}.ts',
    'deploys/{images/follow-tag,repositories/follow-{repository,requests}}.ts',
    'deploys/{release-phase/judge-launch,updates/watch-update}.ts',
    'peer/dyno-patches.ts',
    'sites/{apps/follow-orders,rollouts/{lead-rollout,take-stacks,take-upgrades}}.ts',
  ],
};

test('background work is a chore, and has no loop of its own', () => {
  const cwd = join(root, 'agent');
  const found = globSync('**/*.ts', {
    cwd,
    exclude: ['network/router/**', 'hosts/mesh/**', 'lib/chores/**'],
  }).filter((file) => LOOP.test(readFileSync(join(cwd, file), 'utf8')));
  expect(found.toSorted()).toEqual(globSync(Object.values(OWN_LOOPS).flat(), { cwd }).toSorted());
});

test('the dashboard imports only types from the agent and the CLI', () => {
  const wrong = globSync('dashboard/**/*.{ts,tsx}', { cwd: root }).filter((file) =>
    /^import (?!type )[^;]*\.\.\/(?:agent|cli)\//m.test(readFileSync(join(root, file), 'utf8')),
  );
  expect(wrong).toEqual([]);
});

/** Which domain may use which, in src/ and agent/. Any of them may report to monitoring, and import another's types. */
const MAY_USE: Record<string, string[]> = {
  hosts: [],
  network: ['hosts'],
  dynos: ['hosts', 'network'],
  deploys: ['hosts', 'dynos'],
  data: ['hosts', 'dynos', 'deploys'],
  sites: ['hosts', 'network', 'dynos', 'deploys', 'data'],
  monitoring: ['hosts'],
};
/** These examine the whole cluster, so they may use every domain. */
const SEES_ALL = /^\w+\/(?:monitoring\/problems|hosts\/upgrades)\//;

const domainOf = (file: string): string => file.split('/')[1] ?? '';

test('a domain uses only the domains below it', () => {
  const wrong = ownImports('{src,agent}/**/*.ts', /^import type [^;]*;/gm).filter(([from, to]) => {
    const [a, b] = [domainOf(from), domainOf(to)];
    if (a === b || b === 'monitoring' || !(b in MAY_USE) || SEES_ALL.test(from)) return false;
    return MAY_USE[a]?.includes(b) === false;
  });
  expect(wrong).toEqual([]);
});

test.each([
  ['src', ['api', 'interfaces', 'ledger', 'lib', 'outcomes', 'peer']],
  ['agent', ['api', 'boot', 'lib', 'peer']],
])('a folder of %s is a domain, or serves them all', (top, shared) => {
  const folders = new Set(globSync(`${top}/*/**/*.ts`, { cwd: root }).map(domainOf));
  expect(folders).toEqual(new Set([...Object.keys(MAY_USE), ...shared]));
});

test('agent folders do not import each other, except for the wiring code', () => {
  const wiring = new Set(['agent/agent.ts', 'agent/main.ts', 'agent/boot', 'agent/peer']);
  const wrong = ownImports('agent/**/*.ts').filter(([from, to]) => {
    if (!to.startsWith('agent/') || wiring.has(folderOf(from))) return false;
    // A domain's own lib/ also serves the API.
    if (to.split('/')[2] === 'lib') return ![domainOf(to), 'api'].includes(domainOf(from));
    return folderOf(from) !== folderOf(to) && folderOf(to) !== 'agent/lib';
  });
  expect(wrong).toEqual([]);
});

test('the router process loads nothing from its agent side', () => {
  const side = 'agent/network/router/agent-side/';
  const wrong = ownImports('agent/network/router/**/*.ts').filter(
    ([from, to]) => !from.startsWith(side) && to.startsWith(side),
  );
  expect(wrong).toEqual([]);
});

test('within the core, only the folders that combine the others may import them all', () => {
  const shared = ['lib', 'data/databases', 'data/live-copies', 'hosts/nearness'];
  const isShared = (folder: string): boolean => shared.includes(folder.slice('src/'.length));
  const wiring = new Set([
    'src/peer',
    'src/outcomes',
    'src/interfaces',
    'src/monitoring/problems',
    'src/data/backup-sites',
    'src/data/protection',
    'src/deploys/setups',
    'src/sites',
    'src/hosts/upgrades',
  ]);
  const open = new Set([
    'src/monitoring/problems',
    'src/ledger',
    'src/outcomes',
    'src/interfaces',
    'src/dynos/schedule',
    'src/network/floating',
    'src/sites',
    'src/deploys/stack',
    'src/deploys/variants',
  ]);
  // An office stores these parts of its orders in ops.
  const stored = /^src\/sites\/(?:apps\/app-settings|files\/shipment|upgrades\/upgrade-part)\.ts$/;
  const wrong = ownImports('src/**/*.ts').filter(([from, to]) => {
    const [a, b] = [folderOf(from), folderOf(to)];
    if (a === b || wiring.has(a) || b.endsWith('.ts') || isShared(b)) return false;
    return a === 'src/ledger' ? !stored.test(to) && to !== 'src/outcomes/limits.ts' : !open.has(b);
  });
  expect(wrong.filter(([, to]) => !to.endsWith('types.ts') && !to.endsWith('/ip-address.ts'))).toEqual([]);
});

test('there are no import cycles', () => {
  const imports = Map.groupBy(
    ['src', 'outside', 'agent', 'cli'].flatMap((folder) => ownImports(`${folder}/**/*.ts`)),
    ([from]) => from,
  );
  const targets = (file: string): string[] => (imports.get(file) ?? []).map(([, to]) => to);
  const done = new Set<string>();
  const circles: string[] = [];
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) circles.push([...path.slice(path.indexOf(file)), file].join(' -> '));
    if (done.has(file) || path.includes(file)) return;
    for (const target of targets(file)) visit(target, [...path, file]);
    done.add(file);
  };
  for (const file of imports.keys()) visit(file, []);
  expect(circles).toEqual([]);
});
