// @module-tag python
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RolloutResource } from '../../../src/api/sites/rollout.ts';
import { eventually } from '../../helpers/eventually.ts';
import { siteInvite, siteWhen } from '../../helpers/sites.ts';
import { packCheckout } from '../../hosts/upgrades/packages.ts';
import { answers, deploy, writeApp } from '../apps.ts';
import { WAIT_MS } from '../cluster.ts';
import { useJourney } from './journey.ts';

const LONG = { timeout: 360_000 };
const cluster = useJourney(1);
const office = cluster.peer('ash');
const [leeds, york] = [cluster.stranger('leeds'), cluster.stranger('york')];

const till = (line: string): Promise<string> => office.kith([...line.split(' '), '-a', 'till']);

async function reaches(expected: Partial<RolloutResource>, path = '/kith/apps/till/rollout'): Promise<void> {
  await eventually(
    async () => {
      expect(await office.call(path)).toMatchObject(expected);
      return true;
    },
    { withinMs: 2 * WAIT_MS, everyMs: 200 },
  );
}

test(
  'halts at the first site, and gives a late site the approved release with its own vars',
  LONG,
  async () => {
    await leeds.start({ args: ['--join', await siteInvite(office, 'leeds')] });
    const invite = await siteInvite(office, 'york');
    const source = writeApp(join(cluster.dir, 'till'));
    appendFileSync(join(source, 'Procfile'), 'release: test "$GREETING $TILL_ID" != "bad 7"\n');
    await deploy(office, 'till', source);
    await till('ps:scale web=0');
    await till('config:set GREETING=hello');
    await till('config:set TILL_ID=7 --site leeds');
    await till('config:set GREETING=eyup --site york');
    await siteWhen(office, 'leeds');
    expect(await till('sites:deploy --first leeds --wait 1s')).toContain('can read the config vars GREETING');
    await reaches({ state: 'done', approved: 'v4' });

    await till('config:set GREETING=bad');
    await reaches({ state: 'halted', release: 'v5', halted_at: 'leeds' });
    await answers(leeds, 'till', /hello$/);
    await york.start({ args: ['--join', invite] });
    await answers(york, 'till', /eyup$/);
    expect(await office.kith(['sites'])).toMatch(/leeds .* till v4 +failed.*\nyork .* v4 /);
    expect((await office.tryKith(['doctor'])).stdout).toContain('halted at the site "leeds"');
    await till('sites:deploy --hold york');
    const { id } = await leeds.call<{ id: string }>('/apps/till/releases/current');
    const { stderr } = await office.tryKith(['rollback', '-a', 'till']);
    expect(stderr).toMatch(/At leeds: till .*v6.*\nAt york: till .*v4.* is held/);
    await reaches({ state: 'done', approved: 'v6', holds: { york: 'v4' } });
    await siteWhen(office, 'leeds', ({ releases }) => releases[0]?.running === 'v6');
    expect(await leeds.call('/apps/till/releases/office-v6')).toMatchObject({ id, current: true });
    expect(await york.call('/apps/till/releases/office-v4')).toMatchObject({ office_label: 'v4' });
    expect(await office.kith(['sites:remove', 'york', '--confirm', 'york'])).toMatch(
      /till +GREETING +GREETING/,
    );
    york.kill();
  },
);

test('upgrades a site after the office', LONG, async () => {
  await office.kith(['upgrade', packCheckout(cluster.dir, '99.0.0')]);
  await reaches({ state: 'done', approved: '99.0.0' }, '/kith/upgrade/rollout');
  expect(await leeds.call('/kith/upgrade')).toMatchObject({ hosts: [{ version: '99.0.0', state: 'done' }] });
  await answers(leeds, 'till', /hello$/);
  expect(await till('config:get TILL_ID --site leeds')).toBe('7\n');
});
