import { readFileSync } from 'node:fs';
import { builtLauncher } from '../../lib/built-kith.ts';
import { kith, must, run } from '../../lib/kith.ts';
import { APP_SOURCE } from '../files/folders.ts';
import { signalIfRunning, type LabHost } from '../host.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { playBusy } from './busy/play.ts';
import { HOSTS, isBusy, type BusyKind, type Kind, type YearEvent } from './plan.ts';
import { APPS, type YearLab } from './year-lab.ts';

/** The copy needs 48 s for this upload, like 600 MB at 100 Mbit/s. */
const UPLOAD = { bytes: 24e6, kbits: 4_000, cutAfterMs: 15_000 } as const;
const STARVED_MS = { stopped: 1_800, running: 200 } as const;
const LATE_BOOT_MS = 10_000;
const UPGRADE_MS = 600_000;
const FILE_APPS = [APPS.volume, APPS.plain];

/** Lets an event happen and last. `heal` then starts the hosts and agents that are off. */
export async function happen(home: YearLab, event: YearEvent, problems: string[]): Promise<void> {
  if (isBusy(event.kind)) return playBusy(home, event.kind, event.seconds * 1_000, problems);
  const { lab } = home;
  const pc = lab.first;
  const host = lab.host(HOSTS.indexOf(event.host));
  const last = (): Promise<void> => lab.hold(event.seconds * 1_000);
  const unplug = async (...hosts: readonly LabHost[]): Promise<void> => {
    await Promise.all(hosts.map(({ index }) => lab.network.setCable(index, 'down')));
    await last();
    await Promise.all(hosts.map(({ index }) => lab.network.setCable(index, 'up')));
  };
  const actions: Readonly<Record<Exclude<Kind, BusyKind>, () => Promise<unknown>>> = {
    reboot: () => shutDown(home, host).then(last),
    'both-off': () => Promise.all(lab.others(pc).map((small) => shutDown(home, small))).then(last),
    crash: () => home.endAgent(host, 'SIGKILL').then(last),
    reload: () => home.endAgent(host, 'SIGHUP').then(last),
    power: () => home.cutPower(host).then(last),
    async house() {
      await home.cutPower(...lab.hosts).then(last);
      await Promise.all([lab.hold(LATE_BOOT_MS), ...lab.others(host).map((early) => home.boot(early))]);
    },
    async upload() {
      await lab.network.limitRate(pc.index, UPLOAD.kbits);
      await Promise.all(FILE_APPS.map((app) => home.askApp(app, 'files', ['video', 0, 1, UPLOAD.bytes])));
      await lab.hold(UPLOAD.cutAfterMs);
      await home.cutPower(pc).then(last);
    },
    switch: () => unplug(...lab.hosts),
    link: () => unplug(host),
    async upgrade() {
      const options = { program: builtLauncher(), withinMs: UPGRADE_MS };
      const { stdout } = must(await kith(pc.dir, ['upgrade', home.packages.shift() ?? ''], options));
      if (!stdout.includes('3 of 3 hosts')) throw new Error(`The upgrade left out a host: ${stdout}`);
    },
    sleep: () => whileStopped(host, () => unplug(host)),
    async starve() {
      for (const endsAt = monotonicMs() + event.seconds * 1_000; monotonicMs() < endsAt;) {
        await whileStopped(host, () => lab.hold(STARVED_MS.stopped));
        await lab.hold(STARVED_MS.running);
      }
    },
    deploy: () => Promise.all(FILE_APPS.map((app) => deploy(pc, app))),
  };
  await actions[event.kind]();
}

/** Like `poweroff`, this goes on if the agent takes too long. */
async function shutDown(home: YearLab, host: LabHost): Promise<void> {
  await home.endAgent(host, 'SIGTERM').catch(() => home.remark(`The agent of ${host.name} did not stop`));
  must(await run('sync', ['--file-system', host.dir]));
  await home.cutPower(host);
}

async function deploy(host: LabHost, app: string): Promise<void> {
  await host.kith('builds:create', '--source', APP_SOURCE, '-a', app);
  await host.kith('ps:wait', '-a', app);
}

/** A dyno that Kith has paused for a round stays paused afterwards. Parents stop first and continue last. */
async function whileStopped(host: LabHost, wait: () => Promise<void>): Promise<void> {
  using stopped = new DisposableStack();
  for (const pid of host.processes) {
    if (!canStop(pid)) continue;
    signalIfRunning(pid, 'SIGSTOP');
    stopped.defer(() => signalIfRunning(pid, 'SIGCONT'));
  }
  await wait();
}

function canStop(pid: number): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') T ');
  } catch {
    // The process has just exited.
    return false;
  }
}
