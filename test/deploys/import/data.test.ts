import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { aliasOf, aliasUrl } from '../../../cli/lib/data/databases/url-alias.ts';
import { spool } from '../../../cli/lib/deploys/import/spool.ts';
import { dumpRedis, type SendRedis } from '../../../src/data/databases/redis-dump.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const MIB = Buffer.alloc(1024 ** 2);

test.each([
  [
    'postgresql://u:p@old/d?schema=a%20b&sslmode=require&pool=3',
    'postgresql://u:q@new/e?schema=a%20b&pool=3',
  ],
  ['postgres://u:p@old:6432/d?ssl=true', 'postgres://u:q@new/e'],
])('a copy of a database URL keeps its options, except for TLS: %s', (old, expected) => {
  const alias = aliasOf(old, [{ key: 'DATABASE_URL', url: new URL('postgres://u:p@old/d') }]);
  expect(alias && aliasUrl(alias, 'postgres://u:q@new/e')).toBe(expected);
});

test('a spooled download has no name on disk, and can be read twice', async () => {
  await using folder = await tempDir('kith-spool-');
  onTestFinished(() => void vi.unstubAllEnvs());
  const open = (): Promise<Readable> => Promise.resolve(Readable.from([Buffer.from('a'), Buffer.from('b')]));
  vi.stubEnv('TMPDIR', folder.path);
  await using file = await spool(open, () => {});
  expect(readdirSync(folder.path)).toEqual([]);
  expect([await text(file.source()), await text(file.source())]).toEqual(['ab', 'ab']);
  vi.stubEnv('TMPDIR', `${folder.path}/absent`);
  await expect(spool(open, () => {})).rejects.toHaveProperty('hint', expect.stringContaining('TMPDIR'));
});

test.each(['string', 'list'])('a Redis dump reads a large %s a few MiB at a time', async (type) => {
  const keys = Array.from({ length: type === 'string' ? 30 : 1 }, (_, at) => Buffer.from(`k${at}`));
  const items = Array.from({ length: 30 }, () => MIB);
  let [held, heldMax] = [0, 0];
  const hold = (values: readonly Buffer[]): readonly Buffer[] => {
    heldMax = Math.max(heldMax, (held += values.length));
    return values;
  };
  const send: SendRedis = async (name, _key, first, last) => {
    if (name === 'SCAN') return [Buffer.from('0'), keys];
    if (name === 'GET') return hold([MIB])[0];
    if (name === 'LRANGE') return hold(items.slice(Number(first), Number(last) + 1));
    return name === 'TYPE' ? type : -1;
  };
  async function* read(): AsyncGenerator<Buffer> {
    for await (const chunk of dumpRedis(send, () => 0)) {
      held -= Math.floor(chunk.length / MIB.length);
      yield chunk;
    }
  }
  expect(Math.floor((await buffer(read())).length / MIB.length)).toBe(30);
  expect(heldMax).toBe(4);
});
