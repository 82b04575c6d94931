// @module-tag pebble
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Pebble } from '../network/certificates/pebble.ts';
import { useCluster } from '../cluster/cluster.ts';
import { certificateFor } from '../helpers/certificates.ts';
import { Heroku } from './heroku.ts';

const cluster = useCluster(3);
const pebble = new Pebble();
const heroku = new Heroku(cluster);
const APP = 'alpha';
const LONG = { timeout: 600_000 };

beforeAll(() => pebble.start());
afterAll(() => pebble[Symbol.asyncDispose]());

/** Writes the certificate and key files for `certs:add` and `certs:update`. */
async function writePair(name: string, ...hosts: string[]): Promise<readonly [string, string]> {
  const { cert, key } = await certificateFor(...hosts);
  const paths = [join(cluster.dir, `${name}.crt`), join(cluster.dir, `${name}.key`)] as const;
  writeFileSync(paths[0], cert);
  writeFileSync(paths[1], key, { mode: 0o600 });
  return paths;
}

test('adds, shows, assigns, renews and removes certificates', LONG, async () => {
  await heroku.run('apps:create', '--no-remote', APP);
  await heroku.prints(['certs', '-a', APP], 'has no SSL certificates');
  const pair = await writePair('first', 'www.example.com');
  // Add the certificate before any matching domain, or the CLI would prompt for domains.
  expect(await heroku.run('certs:add', ...pair, '-a', APP)).toContain('www.example.com');
  const list = await heroku.prints(['certs', '-a', APP], 'www.example.com', 'False');
  const name = /([a-z]+-\d{5})/.exec(list)?.[1] ?? '';
  await heroku.run('domains:add', 'www.example.com', '-a', APP);
  await heroku.prints(['domains', '-a', APP], 'www.example.com');
  await heroku.run('domains:update', 'www.example.com', '--cert', name, '-a', APP);
  await heroku.prints(['domains', '-a', APP], new RegExp(`www\\.example\\.com .*${name}`));
  await heroku.run('domains:add', '*.example.com', '--cert', name, '-a', APP);
  await heroku.prints(['certs:info', '-a', APP], /Issuer: +\/CN=Kith cluster CA/);
  await heroku.prints(['certs:info', '--show-domains', '-a', APP], '*.example.com');
  const next = await writePair('second', 'www.example.com', '*.example.com');
  await heroku.run('certs:update', ...next, '--confirm', APP, '-a', APP);
  await heroku.prints(['certs', '-a', APP], /\*\.example\.com/, new RegExp(`${name} .* 2 *$`, 'm'));
  await heroku.run('certs:remove', '--confirm', APP, '-a', APP);
  await heroku.prints(['certs', '-a', APP], 'has no SSL certificates');
});

test('rejects an invalid certificate or key with a clear message', LONG, async () => {
  const [crt, key] = await writePair('good', 'www.example.com');
  const [, other] = await writePair('other', 'www.example.com');
  expect(await heroku.fails('certs:add', crt, crt, '-a', APP)).toEqual({
    status: 2,
    said: expect.stringContaining('not a private key'),
  });
  expect((await heroku.fails('certs:add', crt, other, '-a', APP)).said).toContain(
    'does not match the certificate',
  );
  expect((await heroku.fails('certs:add', key, key, '-a', APP)).said).toContain('a private key is among the');
});

test(
  'automatic certificates are enabled, issued by a real authority, refreshed and disabled',
  LONG,
  async () => {
    const [ash] = cluster.peers;
    if (ash === undefined) throw new Error('no peer');
    await heroku.prints(['certs:auto', '-a', APP], 'is disabled on alpha');
    expect((await heroku.fails('certs:auto:enable', '-a', APP)).said).toContain(
      'no account with a certificate',
    );
    pebble.router = Number(new URL(ash.agent.ready.http).port);
    await ash.kith(['acme:set', '--agree', '--directory', pebble.directory, '--ca', pebble.caFile]);
    await heroku.prints(['domains', '-a', APP], 'www.example.com');
    await heroku.run('certs:auto:enable', '-a', APP);
    // The app also has a wildcard domain.
    await heroku.shows(
      ['certs:auto', '-a', APP],
      'is enabled',
      /www\.example\.com +cert issued/i,
      /\*.* Failed/,
    );
    await heroku.run('domains:remove', '*.example.com', '-a', APP);
    const shown = await heroku.shows(
      ['certs:auto', '--wait', '-a', APP],
      /Issuer: +\/CN=Pebble/,
      /cert issued/i,
    );
    expect(shown).not.toContain('Failed');
    await heroku.shows(['certs:info', '-a', APP], 'www.example.com');
    await heroku.run('certs:auto:refresh', '-a', APP);
    await heroku.run('certs:auto:disable', '--confirm', APP, '-a', APP);
    await heroku.prints(['certs:auto', '-a', APP], 'is disabled on alpha');
    await heroku.prints(['certs', '-a', APP], 'has no SSL certificates');
  },
);
