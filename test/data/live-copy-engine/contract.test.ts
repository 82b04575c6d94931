import { onTestFinished } from 'vitest';
import { describeChangeTracker } from '../../contract/change-tracker.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { Hosts, signal, VOLUME } from './hosts.ts';

describeChangeTracker('a mirror', async () => {
  const hosts = await new Hosts((await tempDir()).path).restart('a', 'b');
  onTestFinished(() => hosts.close());
  const feed = hosts.feed();
  return {
    folder: hosts.folder('a'),
    async capture({ onFreeze, onThaw, read }) {
      hosts.onFreeze = onFreeze;
      hosts.onThaw = onThaw;
      await feed.round({ signal });
      return hosts.b.holdStill(VOLUME, async (copy) => read(copy));
    },
  };
});
