import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import type { Api } from '../../agent/api/api.ts';
import { serveTunnels, TUNNELS_MAX } from '../../agent/api/tunnel/at-site.ts';
import { unsealStream } from '../../outside/age.ts';
import { parseListing } from '../../agent/data/backups/sites/parse-listing.ts';
import { AgentSiteLinks } from '../../agent/sites/link/site-links.ts';
import type { SiteLink } from '../../src/ledger/sites/site-types.ts';

const listed = (json: string) => parseListing(Buffer.from(json), /^f\d+$/);

test.each([0, 1, 50])("a backup site's list of %i files counts only when it is whole", (length) => {
  const files = Array.from({ length }, (_, size) => ({ name: `f${size}`, size }));
  const json = JSON.stringify(files);
  expect(listed(json)).toEqual(files);
  for (let end = 0; end < json.length; end += 1) expect(listed(json.slice(0, end))).toBeNull();
  expect(listed(`${json}]`)).toBeNull();
});

test('a list with an invalid file is refused, however long it is', () => {
  expect(listed('[{"name":"../f1","size":1}]')).toBeNull();
  expect(listed(`[${'{},'.repeat(10_000_000)}{}]`)).toBeNull();
});

test.each(['a', '-> a\n\n'])('an archive whose header repeats %j is not read to its end', async (filler) => {
  let pieces = 0;
  async function* archive() {
    yield Buffer.from('age-encryption.org/v1\n');
    for (; pieces < 100; pieces += 1) yield Buffer.from(filler.repeat(1_000));
  }
  await expect(buffer(unsealStream(archive(), 'secret'))).rejects.toThrow('damaged');
  expect(pieces).toBeLessThan(10);
});

test('a site refuses a command beyond its limit until another one ends', async () => {
  const siteLinks = new AgentSiteLinks({} as never);
  const users = new Map([['office:ada', { role: 'admin' }]]);
  serveTunnels({ siteLinks, localPeer: { view: () => ({ users }) } } as unknown as Api, () => createServer());
  const from = { user: 'ada', app: null, scopes: ['global'], isAdmin: true };
  const open = async ({ signal }: AbortController) =>
    siteLinks.services.get('site api')?.answer(from as never, { name: 'leeds' } as SiteLink, signal);
  const commands = Array.from({ length: TUNNELS_MAX }, () => new AbortController());
  await Promise.all(commands.map(open));
  await expect(open(new AbortController())).rejects.toMatchObject({ code: 'rate_limit' });
  commands[0]?.abort();
  await expect(open(new AbortController())).resolves.toMatchObject({ reply: {} });
});
