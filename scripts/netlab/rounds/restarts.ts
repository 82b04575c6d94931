import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DynoResource } from '../../../src/api/dynos/dyno.ts';
import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { allAlive } from '../check.ts';
import type { LabHost } from '../host.ts';
import type { Lab } from '../lab.ts';
import { until } from '../until.ts';
import { LEDGER_APP, WEB_APP } from '../writers.ts';
import type { Rounds } from './round.ts';

const SIGNALS = ['SIGHUP', 'SIGKILL'] as const;
const APP = 'job';
const JOB_SECONDS = 6;
const JOB = `sleep ${JOB_SECONDS}; echo "finished $MARK."`;
/** A job ends either under the next agent, or while no agent runs. */
const OUTAGES = SIGNALS.flatMap((signal) => [0, JOB_SECONDS * 1_000].map((ms) => ({ signal, ms })));
/** Large enough that a move can be interrupted. */
const VOLUME_BYTES = 16 * 1024 ** 2;
const MOVE_MS = 1_500;

export const RESTART_ROUNDS: Rounds = {
  'restart-one-off': {
    about: 'An agent restarts or is killed while it runs a detached one-off dyno',
    failsNothing: true,
    run: async (lab) => {
      await using round = new AsyncDisposableStack();
      round.use(await lab.temporaryApp(APP));
      for (const { signal, ms } of OUTAGES) {
        const mark = `${signal}-${ms}`;
        await lab.first.api('POST', `/apps/${APP}/dynos`, { command: JOB, env: { MARK: mark } });
        await restart(lab, await hostRunning(lab, 'run'), signal, ms);
        await mustFinishOnce(lab, 'run', mark);
      }
      return [];
    },
  },
  'restart-release': {
    about: 'An agent restarts or is killed while it runs a release command',
    failsNothing: true,
    run: async (lab) => {
      const source = mkdtempSync(join(lab.dir, 'source-'));
      writeFileSync(join(source, 'Procfile'), `release: ${JOB}\n`);
      await using round = new AsyncDisposableStack();
      round.use(await lab.temporaryApp(APP, source));
      await mustFinishOnce(lab, 'release', '');
      for (const { signal, ms } of OUTAGES) {
        const mark = `${signal}-${ms}`;
        await lab.first.api('PATCH', `/apps/${APP}/config-vars`, { MARK: mark });
        await restart(lab, await hostRunning(lab, 'release'), signal, ms);
        await until(`the release to succeed after ${signal}`, async () => {
          const releases = await lab.first.api<readonly { status: string }[]>('GET', `/apps/${APP}/releases`);
          return releases.every(({ status }) => status === 'succeeded');
        });
        await mustFinishOnce(lab, 'release', mark);
      }
      return [];
    },
  },
  'restart-move': {
    about: 'The agent at either end of a volume move restarts or is killed',
    failsNothing: true,
    run: async (lab) => {
      await using round = new AsyncDisposableStack();
      round.use(await lab.temporaryApp(APP));
      let [from, to] = [lab.host(0), lab.host(1)];
      await from.kith('volumes:create', 'data', '--peer', from.name, '-a', APP);
      // The `files` rounds interrupt the moves of a volume with a live copy.
      await from.kith('volumes:replicate', 'data', '--off', '-a', APP);
      await from.kith('volumes:mount', 'data', 'web:/app/data', '-a', APP);
      const content = randomBytes(VOLUME_BYTES);
      writeFileSync(await volumeFile(from), content);
      for (const signal of SIGNALS) {
        for (const end of ['source', 'destination']) {
          await interruptMove(lab, to, () => restart(lab, end === 'source' ? from : to, signal, 0));
          const file = await volumeFile(to);
          if (!existsSync(file) || !readFileSync(file).equals(content))
            return [`The volume's content changed after ${signal} at the ${end} of a move`];
          [from, to] = [to, from];
        }
      }
      return [];
    },
  },
  'early-calls': {
    about: 'Clients call the API of an agent while it starts',
    failsNothing: true,
    run: async (lab) => {
      const [host] = lab.pick(1) as [LabHost];
      const problems: string[] = [];
      for (const signal of SIGNALS) {
        await host.endAgent(signal);
        const calls = Promise.all([
          callEarly(host, 'GET', '/kith/doctor'),
          callEarly(host, 'GET', `/apps/${WEB_APP}/dynos`),
          callEarly(host, 'GET', `/apps/${LEDGER_APP}/config-vars`),
          callEarly(host, 'PATCH', `/apps/${LEDGER_APP}/config-vars`, { EARLY: signal }),
          callEarly(host, 'POST', `/apps/${WEB_APP}/dynos`, { command: 'true' }),
        ]);
        await host.start();
        problems.push(...(await calls).flat());
      }
      return problems;
    },
  },
};

async function restart(lab: Lab, host: LabHost, signal: NodeJS.Signals, downMs: number): Promise<void> {
  await host.endAgent(signal);
  await lab.hold(downMs);
  await host.start();
  await allAlive(lab.hosts);
}

async function dynoOfType(lab: Lab, type: string): Promise<DynoResource | undefined> {
  const dynos = await lab.first.api<readonly DynoResource[]>('GET', `/apps/${APP}/dynos`);
  return dynos.find((dyno) => dyno.type === type);
}

function hostRunning(lab: Lab, type: string): Promise<LabHost> {
  return until(`a ${type} dyno to start`, async () => {
    const dyno = await dynoOfType(lab, type);
    return dyno?.state === 'up' && lab.hosts.find(({ peer }) => peer === dyno.peer.id);
  });
}

async function mustFinishOnce(lab: Lab, type: string, mark: string): Promise<void> {
  await until(`the ${type} dyno to exit`, async () => (await dynoOfType(lab, type)) === undefined);
  const line = `finished ${mark}.`;
  const count = await until(`"${line}" in the log`, async () => {
    const log = await lab.first.kith('logs', '-a', APP);
    return log.includes(line) && log.split(line).length - 1;
  });
  if (count > 1) throw new Error(`The log has "${line}" ${count} times`);
}

function volumeAt(host: LabHost): Promise<VolumeResource> {
  return host.api('GET', `/kith/apps/${APP}/volumes/data`);
}

/** The path of the test file, once the volume's dyno runs on `host`. */
function volumeFile(host: LabHost): Promise<string> {
  return until(`the volume and its dyno on ${host.name}`, async () => {
    const { id, state, peer } = await volumeAt(host);
    if (state !== 'ready' || peer.id !== host.peer || host.dynos(APP).length !== 1) return false;
    const copies = readdirSync(join(host.dir, 'volumes')).filter((name) => name.startsWith(id));
    return copies.length === 1 && join(host.dir, 'volumes', ...copies, 'content');
  });
}

/** Repeats the move if the interruption cancelled it, as the docs advise. */
async function interruptMove(lab: Lab, to: LabHost, interrupt: () => Promise<void>): Promise<void> {
  const asked = lab.host(2);
  const move = () => asked.api('POST', `/kith/apps/${APP}/volumes/data/move`, { peer: to.name });
  const first = Promise.allSettled([move()]);
  await lab.hold(lab.draw() * MOVE_MS);
  await interrupt();
  await first;
  await until('the volume to be usable again', async () => (await volumeAt(asked)).state === 'ready');
  if ((await volumeAt(asked)).peer.id !== to.peer) await move();
}

/** Sends a request as soon as the socket accepts connections. Reports any failure after that. */
function callEarly(host: LabHost, method: string, path: string, body?: unknown): Promise<readonly string[]> {
  const call = () =>
    host.api(method, path, body).then(
      () => [],
      (error: unknown) => !/connect (ENOENT|ECONNREFUSED)/.test(String(error)) && [String(error)],
    );
  return until(`the socket of ${host.name}`, call, 5).catch((error: unknown) => [String(error)]);
}
