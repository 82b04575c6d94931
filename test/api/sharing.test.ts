import { expect, test } from 'vitest';
import { startApi, type Harness } from './harness.ts';

test('answers a write only after the other hosts have it', async () => {
  const events: string[] = [];
  await using api: Harness = await startApi({
    async share(news): Promise<void> {
      const apps = api.localPeer.view().apps.size;
      // An answer that did not wait would overtake these requests. The health check must not wait itself.
      for (let n = 0; n < 3; n += 1) await api.call('GET', '/health');
      events.push(`${news}: ${apps}`);
    },
  });
  events.push(`${(await api.call('POST', '/apps', { name: 'blog' })).status}`);
  events.push(`${(await api.call('GET', '/apps')).status}`);
  expect(events).toEqual(['all: 1', '201', 'ledger: 1', '200']);
});
