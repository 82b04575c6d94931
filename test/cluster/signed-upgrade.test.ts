// @module-tag ssh
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BUILD } from '../../agent/lib/own-build.ts';
import type { UpgradeResource } from '../../src/api/hosts/upgrade.ts';
import { packAgent } from '../hosts/upgrades/packages.ts';
import { createKey, DEBIAN_ARCH, packRelease } from '../hosts/upgrades/release.ts';
import { useCluster } from './cluster.ts';

const cluster = useCluster(1);
const ash = cluster.peer('ash');

test(
  'with a pinned key, the agent runs only packages that this key has signed',
  { timeout: 240_000 },
  async () => {
    const { dir } = cluster;
    const key = createKey(join(dir, 'release'));
    expect((await ash.tryKith(['upgrade:set', `key=${key}`])).stderr).toContain('Use the .pub file');
    const pinned = await ash.json<UpgradeResource>(['upgrade:set', `key=${key}.pub`]);
    expect(execFileSync('ssh-keygen', ['-lf', key], { encoding: 'utf8' })).toContain(` ${pinned.key} `);

    const altered = packRelease(dir, '91.0.0', key);
    appendFileSync(altered, '\n');
    const garbled = packRelease(dir, '92.0.0', undefined);
    writeFileSync(`${garbled}.sig`, '<h1>Not found</h1>');
    const forGit = packRelease(dir, '93.0.0', undefined);
    execFileSync('ssh-keygen', ['-q', '-Y', 'sign', '-n', 'git', '-f', key, forGit]);
    for (const [file, message] of [
      [altered, 'does not match its content'],
      [garbled, 'is not an SSH signature'],
      [forGit, 'namespace'],
      [packRelease(dir, '94.0.0', createKey(join(dir, 'other'))), 'is from the key'],
      [packRelease(dir, '95.0.0', undefined), 'has no signature'],
      [packAgent(dir, '96.0.0', ''), 'only signed Debian packages'],
      [packRelease(dir, '0.0.1', key), '--downgrade'],
      [
        packRelease(dir, '90.0.0', key, DEBIAN_ARCH === 'amd64' ? 'arm64' : 'amd64'),
        'suits none of the hosts',
      ],
      [packRelease(dir, BUILD, key), 'All hosts already run'],
    ] as const)
      expect((await ash.tryKith(['upgrade', file])).stderr).toContain(message);
    const upload = async (file: string): Promise<unknown> => {
      const query = new URLSearchParams({ signature: readFileSync(`${file}.sig`, 'utf8') });
      const response = await fetch(`${ash.api}/kith/upgrade/packages/deb?${query.toString()}`, {
        method: 'PUT',
        headers: { authorization: `Bearer ${ash.token}` },
        body: readFileSync(file),
      });
      return response.json();
    };
    expect(await upload(altered)).toMatchObject({
      id: 'invalid_params',
      message: expect.stringContaining('does not match its content'),
    });
    const fromOlderCli = await fetch(`${ash.api}/kith/upgrade`, {
      method: 'PUT',
      headers: { authorization: `Bearer ${ash.token}`, 'content-type': 'application/json' },
      body: JSON.stringify({ version: '97.0.0', bundles: {} }),
    });
    expect(await fromOlderCli.text()).toContain('pinned key');
    expect(await ash.call<UpgradeResource>('/kith/upgrade')).toMatchObject({ state: 'none' });

    expect((await ash.tryKith(['upgrade', packRelease(dir, '98.0.0', key)])).stderr).toContain(
      'signed code ran',
    );
    expect(await ash.json<UpgradeResource>(['upgrade:unset', 'key'])).toMatchObject({ key: null });
  },
);
