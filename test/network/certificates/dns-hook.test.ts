import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { callHook } from '../../../agent/network/certificates/dns-hook.ts';
import { LedgerPeer } from '../../api/ledger-peer.ts';
import { eventually } from '../../helpers/eventually.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const START_CHILD = 'sleep 100 & echo $! >new; mv new child';

function runHook(path: string, script: string, signal: AbortSignal): Promise<void> {
  writeFileSync(join(path, 'dns-hook'), `#!/bin/sh\n${script}\n`, { mode: 0o700 });
  return callHook(
    { localPeer: new LedgerPeer(), dir: { path }, log: pino({ level: 'silent' }) },
    { url: null, zones: ['example.com'], waitSeconds: 0 },
    { action: 'present', fqdn: '_acme-challenge.example.com.', value: 'value' },
    signal,
  );
}

const childIn = (path: string): number => Number(readFileSync(join(path, 'child'), 'utf8'));
/** A zombie has no executable. */
const isRunning = (pid: number): boolean => existsSync(`/proc/${pid}/exe`);

test('does not wait for a process that the hook leaves in the background', async () => {
  await using dir = await tempDir();
  await runHook(dir.path, START_CHILD, new AbortController().signal);
  expect(isRunning(childIn(dir.path))).toBe(true);
  process.kill(childIn(dir.path));
});

test('stopping a hook also stops the programs that it waits for', async () => {
  await using dir = await tempDir();
  const stop = new AbortController();
  const running = runHook(dir.path, `${START_CHILD}; wait`, stop.signal);
  await eventually(() => existsSync(join(dir.path, 'child')));
  stop.abort();
  await expect(running).rejects.toThrow('The DNS hook failed');
  await eventually(() => !isRunning(childIn(dir.path)));
});
