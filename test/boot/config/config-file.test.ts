import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  AGENT_SETTINGS,
  AGENT_USAGE,
  readConfig,
  type AgentConfig,
} from '../../../agent/boot/config/config.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

async function read(settings: object, ...flags: string[]): Promise<AgentConfig> {
  await using dir = await tempDir();
  await writeFile(join(dir.path, 'kith.json'), JSON.stringify(settings));
  return { ...readConfig(['--data', dir.path, ...flags], {}), dir: '' };
}

test('null means "not set" for every setting', async () => {
  const keys = [...AGENT_USAGE.matchAll(/^ {2}--(?!config)(\S+)/gm)].map(([, key]) => key);
  expect(keys).toContain('name');
  expect(await read(Object.fromEntries(keys.map((key) => [key, null])))).toEqual(await read({}));
});

test('the defaults in the help are those that apply', async () => {
  const stated = AGENT_SETTINGS.flatMap(({ flag, help }) => {
    const value = /\[(\S+)\]$/.exec(help)?.[1];
    return value === undefined ? [] : [`--${flag}=${value}`];
  });
  expect(stated).toContain('--http=8001');
  expect(await read({}, ...stated)).toEqual(await read({}));
});

test('accepts numbers, lists of addresses, and false for what can be off', async () => {
  const lists = { 'trust-proxy': ['10.0.0.1', null, '::1'], advertise: [] };
  expect(await read({ name: 7, http: 80, upgrades: false, domain: false, ...lists })).toMatchObject({
    name: '7',
    http: 80,
    takesUpgrades: false,
    domain: null,
    trustProxy: ['10.0.0.1', '::1'],
    advertise: [],
  });
});

test.for([
  [{ name: {} }, /for "name" in .*, got an object/],
  [{ name: true }, /for "name" in .*, got true/],
  [{ name: false }, /for "name" in .*, got false/],
  [{ domain: ['a.example', 'b.example'] }, /for "domain" in .*, got a list/],
  [{ advertise: [{ host: 'a' }] }, /a list of texts for "advertise"/],
] as const)('rejects %j', ([settings, message]) => expect(read(settings)).rejects.toThrow(message));

test('ignores an invalid value that a flag overrides', async () => {
  expect(await read({ name: {} }, '--name', 'attic')).toMatchObject({ name: 'attic' });
});

test('stops reading a config file that never ends', async () => {
  await expect(read({}, '--config', '/dev/zero')).rejects.toThrow('exceeds the limit of 1 MiB');
});
