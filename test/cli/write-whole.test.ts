import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { writeWhole } from '../../cli/lib/write-whole.ts';

const cutOff = () =>
  Object.assign(Readable.from([Buffer.from('rows')]), { complete: false }) as IncomingMessage;

test('a download blames the file only if that is at fault', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'download-'));
  await expect(writeWhole(join(dir, 'dump'), cutOff())).rejects.toThrow(/^The download was interrupted/);
  await expect(writeWhole(join(dir, 'no', 'dump'), cutOff())).rejects.toThrow('Cannot use the file');
  expect(readdirSync(dir)).toEqual([]);
});

test('Ctrl-C leaves no part of a download', { timeout: 30_000 }, () => {
  const dir = mkdtempSync(join(tmpdir(), 'download-'));
  const script = `
    import { writeWhole } from '${new URL('../../cli/lib/write-whole.ts', import.meta.url).href}';
    await writeWhole('dump', (async function* () {
      yield Buffer.from('rows');
      process.kill(process.pid, 'SIGINT');
      await new Promise((resolve) => setTimeout(resolve, 20_000));
    })());`;
  const { signal } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { cwd: dir });
  expect([signal, readdirSync(dir)]).toEqual(['SIGINT', []]);
});
