import { expect, test } from 'vitest';
import { inheritLinks } from '../../../src/data/backups/inherit-links.ts';
import { isHeldBack, linksOf } from '../../../src/ledger/sites/links.ts';
import { cluster } from '../../ledger/builders.ts';

function officeOfBoth(mark: string) {
  const [peer] = cluster(1);
  if (peer === undefined) throw new Error('No peers');
  for (const [n, purpose] of (['backups', 'entrance'] as const).entries()) {
    const terms = { name: purpose, purpose, side: 'office', dialler: 'office' } as const;
    const site = `${mark}000000${n}-0000-4000-8000-000000000000`;
    peer.run({ type: 'site.set', site, fields: { terms, pin: peer.id } });
  }
  return peer;
}

test("a restore keeps the new host's links, and a rehearsal uses only its backup site", () => {
  const [restored, interim] = [officeOfBoth('a'), officeOfBoth('b')];
  restored.run({ type: 'cluster.standing', standing: 'rehearsal' });
  const heldBack = () => linksOf(restored.view).map(({ id }) => `${id[0]} ${isHeldBack(restored.view, id)}`);
  expect(heldBack()).toEqual(['a true', 'a true']);
  for (const command of inheritLinks(restored.view, interim.view, restored.id)) restored.run(command);
  expect(heldBack()).toEqual(['b false', 'b true']);
});
