import { loadavg } from 'node:os';
import { availableMiB } from '../dynos/lib/host-memory.ts';
import { memoryGuard } from '../peer/memory-guard.ts';
import { join } from 'node:path';
import { LOCAL_SUFFIX } from '../../src/lib/names/local-name.ts';
import { isOut } from '../../src/peer/membership-part.ts';
import { suffixesOf } from '../../src/peer/routes/route-table.ts';
import { copyText, REMOVED } from '../../src/lib/reports/removed.ts';
import { CHECK_LEAVES_MS } from './network/leaf-keeper.ts';
import { CertFeed } from '../network/certificates/cert-feed.ts';
import { recordServed } from '../deploys/updates/record-served.ts';
import { openKeyExchange } from '../hosts/keys/key-exchange.ts';
import { followStack } from './stacks/follow-stack.ts';
import { endApps } from '../peer/end-apps.ts';
import { forgetDestroyed } from '../peer/forget-destroyed.ts';
import { shareStack } from '../peer/share-stack.ts';
import { noteStarted } from './poison.ts';
import type { AllServices } from './user-services.ts';
import { followUpgrades } from '../hosts/upgrades/follow-upgrades.ts';
import { keepMigrated } from '../hosts/upgrades/keep-migrated.ts';
import { feedPages } from '../network/pages/feed-pages.ts';
import { UnattendedMoves } from '../data/volumes/unattended-moves.ts';
import { endStaleSessions } from './end-stale-sessions.ts';
import { followHelpers } from './stacks/follow-helpers.ts';
import { followOrder } from './stacks/follow-order.ts';
import { rebuildServers } from '../data/databases/setup/rebuild-servers.ts';
import { followVariants, type VariantParts } from '../deploys/builds/variants/follow-variants.ts';
import { commitReader } from '../deploys/git/commit-reader.ts';
import { logRetentionMs } from '../../src/ledger/log-retention/retention.ts';
import { backupRoomMiB } from '../../src/lib/limits/disk-reserve.ts';
import type { DiskFact } from '../../src/facts.ts';
import { spaceSurvey } from '../peer/disks/space-survey.ts';
import { mendAfterTakeover } from '../data/databases/passwords/mend-after-takeover.ts';

const LOAD_EVERY_MS = 60_000;

/** Starts the work that runs beside the loop: on timers, and after each change of state. */
export async function startBackground(agent: AllServices): Promise<void> {
  const { loop, closing, log } = agent;
  const followers = createFollowers(agent);
  openKeyExchange({ ...agent, onFetched: () => loop.changes.announce() });
  await noteStarted(agent.store);
  agent.usage.keep(agent.chores);
  if (agent.runtime.kind === 'docker') agent.chores.keep(memoryGuard({ ...agent, availableMiB }));
  agent.disk.watch(loop, closing, (err) => log.error({ err }, 'disk check failed'));
  for (const disk of ['data', 'volumes'] as const) agent.chores.keep(spaceSurvey(agent, disk));
  agent.collector.repeat(agent.chores);
  agent.volumes.start();
  agent.unkeptWatch.start(agent.chores);
  agent.dataKeeper.start(agent.chores);
  agent.dynoTrash.start(agent.chores, agent.keepFiles);
  agent.mirrors.start();
  new UnattendedMoves({ ...agent, state: () => agent.loop.state }).start();
  shareStack(agent);
  followStack(agent);
  startVariants(agent);
  followHelpers(agent);
  followOrder(agent);
  endStaleSessions(agent);
  agent.backups.restores.resume(agent.chores);
  followUpgrades(agent, () => keepMigrated(agent));
  agent.chores.keep(agent.releaseCheck.chore());
  feedCertificates(agent);
  feedPages(agent, join(agent.config.dir, 'pages.json'));
  forgetDestroyed(agent.localPeer, agent);
  endApps(agent);
  agent.selfTests.start();
  agent.collector.include(agent.logs);
  agent.chores.keep({
    name: 'delete old log lines',
    watch: () => [logRetentionMs(agent.view()), isInReserve(agent.loop.state.resources?.disk)],
    run: () => agent.logs.collect(),
  });
  agent.chores.keep({
    name: 'measure the load',
    firstMs: LOAD_EVERY_MS,
    everyMs: LOAD_EVERY_MS,
    run: () => loop.dispatch({ tag: 'load', load: Math.round((loadavg()[0] ?? 0) * 10) / 10 }),
  });
  for (const follow of followers) {
    loop.changes.listen(follow);
    follow();
  }
  rebuildServers(agent);
  mendAfterTakeover(agent);
  agent.servers.scripts.keep(agent.chores, agent.addons);
  agent.indexes.keep(() => loop.state.dynos);
}

function startVariants(agent: AllServices): void {
  const parts: VariantParts = {
    ...agent,
    arch: process.arch,
    withCommit: commitReader(agent.dir.path, agent.blobs, agent.others),
    hasBooted: () => agent.loop.state.placeFrom === null,
    onLog: (app, text) => agent.logs.append({ app, source: 'app', process: 'api', text }),
  };
  for (const kind of ['pull', 'build'] as const) followVariants(parts, kind);
}

function feedCertificates({ config, keys, tls, view, chores, log }: AllServices): void {
  const feed = new CertFeed({
    open: (app, name, sealed) => keys.open(app, name, sealed),
    send: tls.send,
    suffixes: suffixesOf(config.domain, LOCAL_SUFFIX),
    log: log.child({ component: 'certificates' }),
  });
  chores.keep({
    name: 'send certificates',
    watch: () => [view().apps, view().addresses, view().ca, keys.count],
    everyMs: CHECK_LEAVES_MS,
    retry: { firstMs: 1_000, maxMs: 10_000 },
    run: () => feed.update(view(), tls.leaves()),
  });
}

/** Each function brings one part up to date with the peer's state. */
function createFollowers(agent: AllServices): readonly (() => void)[] {
  return [
    () => agent.localNames.follow(),
    () => agent.replicas.follow(),
    () => agent.mirrors.follow(),
    recordServed(agent),
    logExclusion(agent),
  ];
}

/** Logs once that this peer was removed, or runs on a copy of another peer's data. */
function logExclusion({ loop, log }: AllServices): () => void {
  let isLogged = false;
  return () => {
    if (isLogged || !isOut(loop.state)) return;
    isLogged = true;
    const { copyOf } = loop.state;
    const { message, hint } = copyOf === null ? REMOVED : copyText(copyOf);
    log.error({ hint }, message);
  };
}

function isInReserve(disk: DiskFact | undefined): boolean {
  return disk !== undefined && backupRoomMiB(disk) < 0;
}
