// @module-tag chromium
// @module-tag bubblewrap
// @module-tag python
// @module-tag restic
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { BackupScheduleResource } from '../../src/api/data/backup.ts';
import { answers, deploy, writeApp } from '../cluster/apps.ts';
import { NO_POLICY, QUICK_RELEASES, useCluster, WAIT_MS } from '../cluster/cluster.ts';
import { useDashboard } from './dashboard.ts';
import { deployDiary } from '../cluster/kept-data-story.ts';

const SOON = { timeout: 2 * WAIT_MS, interval: 250 };
const VOLUMES = '/kith/apps/notes/volumes';
const SCHEDULES = '/kith/backup-schedules';

// The test turns the policy on. Quick releases also spare it the minute until the first backup.
const ui = useDashboard(useCluster(2, { ...NO_POLICY, ...QUICK_RELEASES }));
const kith = (line: string): Promise<string> => ui.ash.kith(line.split(' '));
const until = (path: string, expected: object): Promise<void> =>
  expect.poll(() => ui.ash.call(path), SOON).toMatchObject(expected);

test('an existing cluster previews the policy, and its data then gets a copy and a backup', async () => {
  await ui.send('POST', '/apps', { name: 'notes' });
  await ui.send('POST', VOLUMES, { name: 'data', peer: 'ash' });
  await kith('volumes:mount data web:/app/data -a notes');
  await deploy(ui.ash, 'notes', writeApp(join(ui.cluster.dir, 'notes')));
  expect(await kith('protection:set on --dry-run')).toContain('volume data of notes gets backups to birch');
  await ui.go('data');
  await ui.button('Turn on the protection policy').click();
  await ui.sees('loses the last seconds of writes', 'dialog');
  await ui.audit('policy-settings');
  await ui.button('Preview').click();
  await ui.sees('volume data of notes gets a live copy on birch', 'dialog');
  await ui.audit('policy-preview');
  expect(await ui.ash.call('/kith/protection')).toMatchObject({ copies: false, backups: false });
  await ui.submit('Apply');
  await until(VOLUMES, [{ live_copy: { state: 'current', failover: 'manual', inherited: true } }]);
  await until('/kith/backups', [{ status: 'succeeded', location: 'birch' }]);
  await ui.audit('policy-on');
});

test('removing the copy and ending the schedule opt out, until a reset', async () => {
  const [schedule] = await ui.ash.call<BackupScheduleResource[]>(SCHEDULES);
  await kith('volumes:replicate data --off -a notes');
  await kith(`backups:unschedule ${schedule?.id}`);
  expect(JSON.parse(await kith('protection --json'))).toMatchObject({
    effects: [{ kind: 'opt-out' }, { kind: 'opt-out' }],
  });
  await kith('protection:reset -a notes');
  await until(SCHEDULES, [{ inherited: true }]);
  await until(VOLUMES, [{ live_copy: { inherited: true } }]);
});

test('"Keep the data" moves the databases of a running dyno into volumes', async () => {
  await deployDiary(ui.cluster.dir, ui.ash);
  await ui.go('apps/diary');
  await ui.seesProblem('Keep the data');
  await ui.page.locator('.problems .remedy').getByText('Keep the data').click();
  await ui.sees('web.1 stops, its data moves into the new volume data', 'dialog');
  await ui.audit('keep-data');
  await ui.submit('Keep the data');
  // The app adds a row whenever it stops.
  await answers(ui.ash, 'diary', /^\[2, 2, True/);
  await ui.page.locator('.notice', { hasText: 'outside a volume' }).waitFor({ state: 'detached' });
  await kith('ps:restart -a diary');
  await answers(ui.ash, 'diary', /^\[3, 3, True/);
});
