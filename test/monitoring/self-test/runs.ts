import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'vitest';
import type { EventResource } from '../../../src/api/monitoring/event.ts';
import { SHORTAGES } from '../../../src/monitoring/problems/kinds/shared.ts';
import { STEP_IDS, type StepId } from '../../../cli/lib/monitoring/self-test/options.ts';
import type { TryReport } from '../../../cli/lib/monitoring/self-test/report.ts';
import { agentLauncher } from '../../../scripts/lib/agent-process.ts';
import type { CheckResource } from '../../../src/api/monitoring/self-test.ts';
import type { Peer } from '../../cluster/peer.ts';

export const RUN = { timeout: 900_000 };
/** Nothing listens there. No run of a test may fall back to the real registry and server. */
const NOWHERE = { image: '127.0.0.1:1/none', url: 'https://127.0.0.1:1/' };

export type Wish = Partial<Record<'image' | 'url' | 'ca', string>> & { readonly only?: readonly StepId[] };
export type Tried = { readonly status: number | null; readonly report: TryReport; readonly output: string };

export function tryWords({ only = STEP_IDS, ...values }: Wish): string[] {
  return [
    'doctor',
    '--try',
    ...Object.entries({ ...NOWHERE, ...values }).flatMap(([name, value]) => [`--${name}`, value]),
    ...STEP_IDS.filter((id) => !only.includes(id)).flatMap((id) => ['--skip', id]),
  ];
}

/** Starts a run with `--json`, for a test that sends it a signal. */
export function startRun(
  peer: Peer,
  wish: Wish,
): { child: ChildProcess; ended: Promise<Omit<Tried, 'report'> & { stdout: string }> } {
  const child = spawn(agentLauncher(), [...tryWords(wish), '--json'], {
    env: { ...process.env, KITH_HOST: `unix:${join(peer.dir, 'kith.sock')}` },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]).then(
    ([stdout, stderr, [status]]) => ({ status: status as number | null, stdout, output: stdout + stderr }),
  );
  return { child, ended };
}

export async function tryHost(peer: Peer, wish: Wish): Promise<Tried> {
  const { stdout, ...ended } = await startRun(peer, wish).ended;
  expect(stdout, ended.output).toMatch(/^\{/);
  return { ...ended, report: JSON.parse(stdout) as TryReport };
}

export function checksOf(report: TryReport, id: StepId): readonly CheckResource[] {
  return report.steps.find((step) => step.id === id)?.checks ?? [];
}

export function outcomesOf({ steps, cleanup }: TryReport): Record<string, string> {
  return Object.fromEntries([...steps, cleanup].map(({ id, outcome }) => [id, outcome]));
}

export async function scratchApps(peer: Peer): Promise<string[]> {
  const apps = await peer.call<{ name: string }[]>('/apps');
  return apps.map(({ name }) => name).filter((name) => name.startsWith('kith-try-'));
}

/** All that a run could leave behind, or change. */
export async function traces(peer: Peer): Promise<Record<string, unknown>> {
  const lists = [
    '/addons',
    '/kith/trash/apps',
    '/kith/addon-trash',
    '/kith/backups',
    '/kith/backup-schedules',
    '/kith/images',
  ];
  const apps = await peer.call<{ name: string; updated_at: string }[]>('/apps');
  const dynos = await Promise.all(apps.map(({ name }) => peer.dynos(name)));
  const { events } = await peer.call<{ events: EventResource[] }>('/kith/events?limit=500');
  // Other tests may overload the computer. The self-test did not cause those incidents.
  const own = events.filter(({ incident }) => !SHORTAGES.some((problem) => problem === incident?.problem));
  return {
    ...Object.fromEntries(await Promise.all(lists.map(async (path) => [path, await peer.call(path)]))),
    apps: apps.map(({ name, updated_at }) => [name, updated_at]),
    dynos: dynos.flat().map(({ id, state }) => [id, state]),
    events: own.map(({ message }) => message),
    copies: await peer.call('/kith/copies/others'),
    files: globSync(['{volumes,volumes/.trash,leases}/[!.]*', 'self-test*'], { cwd: peer.dir }).toSorted(),
  };
}

/** Until it is disposed, guards read this end for every lease that has one, as they would with another clock. */
export function skewLeases(peer: Peer, endMs: number): Disposable {
  const line = `${endMs} ${endMs}\n`;
  return setInterval(() => {
    for (const path of globSync(join(peer.dir, 'leases', '*'))) {
      try {
        const told = readFileSync(path, 'utf8');
        if (!told.startsWith(line) && !/^(?:2\*\*62|0) /.test(told))
          writeFileSync(path, line, { flag: 'r+' });
      } catch {
        // The dyno has ended.
      }
    }
  }, 20);
}
