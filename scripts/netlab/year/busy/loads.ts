import { globSync } from 'node:fs';
import { join } from 'node:path';
import { textOrEmpty } from '../../../../agent/lib/files/text-or-empty.ts';
import type { BackupScheduleResource } from '../../../../src/api/data/backup.ts';
import type { VolumeResource } from '../../../../src/api/data/volume.ts';
import type { DynoResource } from '../../../../src/api/dynos/dyno.ts';
import { builtLauncher } from '../../../lib/built-kith.ts';
import { kith, must, type Ran } from '../../../lib/kith.ts';
import { seconds } from '../../databases/verdict.ts';
import { backUp } from '../../files/backups.ts';
import type { LabHost } from '../../host.ts';
import { soleHolder } from '../../laptop/floating.ts';
import { monotonicMs } from '../../laptop/plan.ts';
import { LabNas } from '../../nas.ts';
import { FLOATING, LAPTOP } from '../../network.ts';
import { until } from '../../until.ts';
import type { BusyKind } from '../plan.ts';
import { APPS, type YearLab } from '../year-lab.ts';
import { isAnswered } from './verdict.ts';
import { Visitors } from './visitors.ts';

/** `ms` is how long the load should last. `props` is disposed after the event. */
type Stage = { readonly home: YearLab; readonly ms: number; readonly props: AsyncDisposableStack };

/** A load that is ready to begin. Each step throws if a demand is not met. */
export type Load = {
  /** Resolves as soon as the cause has ended. */
  readonly strike: () => Promise<void>;
  readonly mustBeCalm?: () => Promise<void>;
  /** Runs last, without the hosts' limits. */
  readonly check?: () => Promise<void>;
};

const CULPRIT = 'culprit';
const SOURCE = join(import.meta.dirname, 'app');
const LOOK_MS = 1_000;
const FINISH_MS = 300_000;
const CARD_BYTES_PER_SECOND = 6e6;
const PHOTOS = { bytes: 4e6, perSecond: 3 } as const;
const FREE_MIB = 768;
/** Ten times what the app can answer. */
const CROWD_PER_SECOND = 100;
/** If they all start together, each needs longer than the 60 s that a start may take. */
const STARTS = { dynos: 12, cpuSeconds: 4.5 } as const;
const BACKUP_BYTES = 24e6;

export const LOADS: Readonly<Record<BusyKind, (stage: Stage) => Promise<Load>>> = {
  import: importToSlowDisks,
  build: greedyBuild,
  spike,
  starts: slowStarts,
  share: hungShare,
  stall: stalledAgent,
};

/** The import takes half the time, and is twice as fast as the cards. Its copy shares a card with the follower. */
async function importToSlowDisks(stage: Stage): Promise<Load> {
  const { home, ms } = stage;
  const { lab } = home;
  const pc = lab.first;
  const { follower } = await home.server.ready();
  await createCulprit(stage);
  await pc.api('POST', `/kith/apps/${CULPRIT}/volumes`, { name: 'data', peer: pc.name });
  await pc.kith('volumes:mount', 'data', 'web:/app/data', '-a', CULPRIT);
  await deployCulprit(home);
  await pc.kith('volumes:replicate', 'data', '--peer', follower.name, '-a', CULPRIT);
  const count = Math.ceil((ms / 2_000) * PHOTOS.perSecond);
  let endedAt = 0;
  const isCopied = async (): Promise<boolean> => {
    const [volume] = await pc.api<readonly VolumeResource[]>('GET', `/kith/apps/${CULPRIT}/volumes`);
    const copy = volume?.live_copy;
    return copy?.state === 'current' && (copy.age_seconds ?? Infinity) * 1_000 < monotonicMs() - endedAt;
  };
  return {
    async strike() {
      using cards = new DisposableStack();
      for (const { disk, cgroups } of lab.others(pc))
        cards.use(disk.slowDown((device) => cgroups.writeLimit(device, CARD_BYTES_PER_SECOND)));
      const [before, since] = [follower.disk.writtenBytes, monotonicMs()];
      await home.askApp(CULPRIT, 'import', [count, PHOTOS.bytes, PHOTOS.perSecond]);
      await lab.hold(ms);
      endedAt = monotonicMs();
      const bytes = follower.disk.writtenBytes - before;
      const share = bytes / ((CARD_BYTES_PER_SECOND * (endedAt - since)) / 1_000);
      const text = `${follower.name} wrote ${Math.round(bytes / 1e6)} MB, or ${Math.round(share * 100)}% of what its card can`;
      mustBite(home, share > 0.15 && share < 1.05, text);
    },
    async check() {
      await until('the copy of the import', isCopied, LOOK_MS, FINISH_MS);
      home.remark(`The import had its copy within ${seconds(monotonicMs() - endedAt)} of the load's end`);
      const found = await home.askApp<number>(CULPRIT, 'delete', []);
      if (found !== count) throw new Error(`The volume had ${found} of ${count} photos`);
    },
  };
}

async function greedyBuild(stage: Stage): Promise<Load> {
  const { home, props } = stage;
  const { first: pc, network, dir } = home.lab;
  const url = `http://${LAPTOP.ipv4}:8081/greedy.tgz`;
  await props.use(new LabNas(dir)).offer(join(import.meta.dirname, 'buildpack'), network.laptop, url);
  await createCulprit(stage, url);
  return {
    async strike() {
      using during = new DisposableStack();
      during.use(pc.cgroups.leaveMemory(FREE_MIB));
      const usualMiB = pc.cgroups.usedMiB;
      let takenMiB = 0;
      during.use(setInterval(() => (takenMiB = Math.max(takenMiB, pc.cgroups.usedMiB - usualMiB)), 100));
      const { status, stderr } = await type(pc, 'builds:create', '--source', SOURCE, '-a', CULPRIT);
      const end = status === 0 ? 'succeeded' : `failed: ${/› +(.*)/.exec(stderr)?.[1]}`;
      const text = `the build took ${Math.round(takenMiB)} of ${FREE_MIB} free MiB, and ${end}`;
      // Kith may end the build before the last of the memory is gone.
      mustBite(home, status !== 0 && takenMiB > FREE_MIB / 2, text);
    },
  };
}

/** The dyno is not on the host with the floating address, so each request passes through two routers. */
async function spike(stage: Stage): Promise<Load> {
  const { home, ms, props } = stage;
  const { lab } = home;
  const holder = await soleHolder(lab.hosts, FLOATING.ipv4);
  await createCulprit(stage);
  // On the follower's host, one more dyno would make Kith even out the others.
  const { witness } = await home.server.ready();
  await deployCulprit(home, holder === lab.first ? witness : lab.first);
  const from = await lab.network.addCrowd();
  const writers = { crowd: [`http://${CULPRIT}@${FLOATING.ipv4}:8001/note`] };
  let crowd: Visitors | undefined;
  return {
    async strike() {
      crowd = props.use(new Visitors(lab.network.laptop, { perSecond: CROWD_PER_SECOND, writers, from }));
      await until('the crowd', () => crowd?.visits[0]);
      await lab.hold(ms);
      void crowd.stop();
    },
    async mustBeCalm() {
      const since = monotonicMs();
      await home.askApp(CULPRIT, 'note', [], holder);
      const tookMs = monotonicMs() - since;
      if (tookMs > 2_000) throw new Error(`The app with the spike answered after ${seconds(tookMs)}`);
    },
    async check() {
      await crowd?.stop();
      const visits = crowd?.visits ?? [];
      const { length } = visits.filter(isAnswered);
      mustBite(
        home,
        length > 0 && length < visits.length / 2 && visits.length > 0.9 * CROWD_PER_SECOND * (ms / 1_000),
        `the app answered ${length} of ${visits.length} visitors`,
      );
    },
  };
}

async function slowStarts(stage: Stage): Promise<Load> {
  const { home } = stage;
  const pc = home.lab.first;
  const scale = (quantity: number): Promise<unknown> =>
    pc.api('PATCH', `/apps/${CULPRIT}/formation/web`, { quantity });
  await createCulprit(stage);
  await deployCulprit(home, pc);
  await scale(0);
  await until('the first dyno to stop', async () => (await culpritDynos(pc)).length === 0, LOOK_MS);
  await pc.api('PATCH', `/apps/${CULPRIT}/config-vars`, { START_CPU_SECONDS: `${STARTS.cpuSeconds}` });
  const crashed = new Set<string>();
  const areUp = async (): Promise<true> => {
    const dynos = await culpritDynos(pc);
    for (const { name, crashes, last_end } of dynos) if (crashes) crashed.add(`${name} ${last_end}`);
    const { length } = dynos.filter(({ state }) => state === 'up');
    if (length < STARTS.dynos) throw new Error(`${length} are up`);
    return true;
  };
  return {
    async strike() {
      const before = pc.cgroups.saturatedMs;
      await scale(STARTS.dynos);
      await until(`${STARTS.dynos} slow dynos`, areUp, LOOK_MS, FINISH_MS);
      const fullMs = pc.cgroups.saturatedMs - before;
      mustBite(home, fullMs > 10_000, `the PC used all of its CPU for ${seconds(fullMs)}`);
    },
    async check() {
      if (crashed.size > 0) throw new Error(`Slow starts were ended: ${[...crashed].join(', ')}`);
    },
  };
}

/** An admin who does not know of the hang sends more backups to the share, and later restarts an app. */
async function hungShare(stage: Stage): Promise<Load> {
  const { home, ms, props } = stage;
  const { lab } = home;
  const pc = lab.first;
  const nas = props.use(new LabNas(lab.dir));
  const schedule = (...what: readonly string[]): Promise<Ran> =>
    type(pc, 'backups:schedule', ...what, '--to', `${pc.name}:${nas.share}`, '--json');
  const commands: Promise<unknown>[] = [];
  await nas.mount();
  await createCulprit(stage);
  await deployCulprit(home, pc);
  await home.ask('files', 'film', 1, 1, BACKUP_BYTES);
  props.defer(async () => {
    await Promise.all(commands);
    // The policy's schedules follow the cluster's to the share, and leave with it.
    for (const each of await pc.api<readonly BackupScheduleResource[]>('GET', '/kith/backup-schedules'))
      if (!each.inherited && each.location.includes(nas.share))
        await pc.api('DELETE', `/kith/backup-schedules/${each.id}`);
  });
  let id = '';
  return {
    async strike() {
      const { stdout } = must(await schedule('volume', 'data', '-a', APPS.volume));
      ({ id } = JSON.parse(stdout) as BackupScheduleResource);
      await until('the backup to write', () => nas.storedBytes > BACKUP_BYTES / 12, 250, FINISH_MS);
      using _ = nas.hang();
      const { storedBytes } = nas;
      // With the backup, these are as many as Node has threads for files.
      for (const what of [
        ['cluster'],
        ['database', '-a', APPS.postgresql],
        ['volume', 'data', '-a', APPS.plain],
      ])
        commands.push(schedule(...what).catch(() => {}));
      await lab.hold(ms / 4);
      const waiting = threadsInFuse(pc);
      const text = `the share hung after ${Math.round(storedBytes / 1e6)} MB of the backup, and held ${waiting} of the PC's threads`;
      mustBite(home, waiting > 0 && storedBytes < BACKUP_BYTES, text);
      await Promise.all([lab.hold(ms * 0.75), restartCulprit(home)]);
    },
    async check() {
      await until('a backup after the hang', () => backUp(home, id), 3 * LOOK_MS, FINISH_MS);
    },
  };
}

async function stalledAgent({ home, ms }: Stage): Promise<Load> {
  const pc = home.lab.first;
  return {
    async strike() {
      const since = monotonicMs();
      home.stallAgent(pc);
      const answered = pc.api('GET', '/apps').then(monotonicMs, monotonicMs);
      await home.lab.hold(ms);
      await home.heal();
      const silentMs = (await answered) - since;
      mustBite(home, silentMs >= ms, `the agent was silent for ${seconds(silentMs)}`);
    },
  };
}

/** A fault without an effect would let every other demand pass. */
function mustBite(home: YearLab, hasBitten: boolean, evidence: string): void {
  if (!hasBitten) throw new Error(`The fault missed: ${evidence}`);
  home.remark(`The fault bit: ${evidence}`);
}

async function createCulprit({ home, props }: Stage, buildpack: string = 'procfile'): Promise<void> {
  const pc = home.lab.first;
  await pc.api('POST', '/apps', { name: CULPRIT });
  props.defer(async () => {
    for (const { name } of await pc.api<readonly VolumeResource[]>('GET', `/kith/apps/${CULPRIT}/volumes`)) {
      await pc.kith('volumes:unmount', name, '-a', CULPRIT);
      await pc.api('DELETE', `/kith/apps/${CULPRIT}/volumes/${name}`);
    }
    await pc.api('DELETE', `/apps/${CULPRIT}`);
  });
  await pc.api('PUT', `/apps/${CULPRIT}/buildpack-installations`, { updates: [{ buildpack }] });
}

async function deployCulprit({ lab: { first: pc } }: YearLab, pin?: LabHost): Promise<void> {
  await pc.kith('builds:create', '--source', SOURCE, '-a', CULPRIT);
  if (pin) await pc.api('PUT', `/kith/apps/${CULPRIT}/formation/web/pin`, { peer: pin.name });
  const isUp = async (): Promise<boolean> => {
    const [dyno, other] = await culpritDynos(pc);
    return other === undefined && dyno?.state === 'up' && dyno.peer.name === (pin ?? pc).name;
  };
  await until('the app that makes the load', isUp, LOOK_MS);
}

async function restartCulprit(home: YearLab): Promise<void> {
  const ask = (): Promise<string> => home.askApp(CULPRIT, 'note', []);
  const former = await ask();
  await home.lab.host(1).api('DELETE', `/apps/${CULPRIT}/dynos`);
  await until('an app to restart', async () => (await ask()) !== former, LOOK_MS);
}

function culpritDynos(asked: LabHost): Promise<readonly DynoResource[]> {
  return asked.api('GET', `/apps/${CULPRIT}/dynos`);
}

/** Runs a command that may fail. */
function type({ dir }: LabHost, ...args: readonly string[]): Promise<Ran> {
  return kith(dir, args, { program: builtLauncher(), env: { KITH_BACKUP_PASSPHRASE: 'only for the lab' } });
}

function threadsInFuse({ cgroups }: LabHost): number {
  const stacks = cgroups.processes().flatMap((pid) => globSync(`/proc/${pid}/task/*/stack`));
  return stacks.filter((file) => textOrEmpty(file).includes('fuse_')).length;
}
