// @module-tag chromium
import { expect, test } from 'vitest';
import { NO_POLICY, useCluster } from '../cluster/cluster.ts';
import { BUCKET_KEY, startBucket } from '../helpers/bucket.ts';
import { useDashboard } from './dashboard.ts';

const PATIENT = { timeout: 120_000, interval: 500 };
const PASSPHRASE = 'twelve green apples';

const ui = useDashboard(useCluster(1, NO_POLICY));

test(
  'restores a cluster from a bucket, and then lets its old backups expire',
  { timeout: 300_000 },
  async () => {
    using bucket = await startBucket('/storage/v1/s3/box');
    const lost = ui.cluster.stranger('lost');
    await lost.start();
    for (const peer of [lost, ui.ash])
      await peer.call('/kith/networks', {
        method: 'PUT',
        body: JSON.stringify({ network: '127.0.0.1', allowed: true }),
      });
    await lost.call('/apps', { method: 'POST', body: JSON.stringify({ name: 'shop' }) });
    const env = { ...BUCKET_KEY, KITH_BACKUP_PASSPHRASE: PASSPHRASE };
    await lost.kith(['backups:schedule', 'cluster', '--to', bucket.url, '--engine', 'archive'], { env });
    await expect.poll(() => lost.call('/kith/backups'), PATIENT).toMatchObject([{ status: 'succeeded' }]);
    lost.kill();

    const { name } = await ui.send<{ name: string }>('GET', '/kith/cluster');
    await ui.go('data');
    const fields = {
      'Restore from': 's3',
      'Bucket URL': bucket.url,
      'Access key ID': BUCKET_KEY.AWS_ACCESS_KEY_ID,
      'Secret access key': BUCKET_KEY.AWS_SECRET_ACCESS_KEY,
      Passphrase: PASSPHRASE,
      [`Type ${name} to confirm`]: name,
    };
    await ui.act('Restore a cluster', fields, 'Restore');
    await expect.poll(() => ui.send('GET', '/apps'), PATIENT).toMatchObject([{ name: 'shop' }]);

    await ui.moveTo(ui.ash);
    await ui.go('data/backups');
    await ui.act('Let old backups expire', {}, 'Confirm');
    expect(await ui.send('GET', '/kith/cluster')).toMatchObject({ delete_old_backups: true });
  },
);
