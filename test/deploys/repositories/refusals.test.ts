import { expect, test, vi } from 'vitest';
import { ReviewRequests } from '../../../agent/deploys/repositories/review-requests.ts';
import type { PipelineId, RepositoryId } from '../../../src/ids.ts';
import { appId, clusterWithApp, sealed } from '../../ledger/builders.ts';

test.for([
  ['admin', true],
  ['member', true],
  ['viewer', false],
  [null, false],
] as const)(
  'pull requests get review apps if the connecting user now has the role %s: %s',
  async ([role, isAllowed]) => {
    const peer = clusterWithApp(1)[0]!;
    const [app, user] = [appId(1), 'eve@example.com'];
    const pipeline = appId(3_000) as string as PipelineId;
    const repository = appId(2_000) as string as RepositoryId;
    const secrets = { deployKey: null, hookSecret: sealed('secret'), token: sealed('t0ken') };
    const settings = { repository, url: 'https://git.invalid/me/blog.git', branch: 'main', ...secrets, user };
    const review = { baseName: null, destroysStale: false, staleDays: 5, automatic: true };
    peer.run({ type: 'user.set', user, role: 'member' });
    peer.run({ type: 'repository.set', app, settings });
    peer.run({ type: 'pipeline.set', pipeline, name: 'shop' });
    peer.run({ type: 'coupling.set', app, coupling: { pipeline, stage: 'staging' } });
    peer.run({ type: 'pipeline.review', pipeline, review });
    peer.run({ type: 'user.set', user, role });
    const openRequests = vi.fn<() => Promise<never[]>>(async () => []);
    const reviews = new ReviewRequests({
      localPeer: { view: () => peer.view, open: () => 't0ken' },
      client: { openRequests },
    } as never);
    const source = { app: peer.app(), repository: peer.app().repository!, token: 't0ken' };
    const refusal = await reviews.look(source, new AbortController().signal).then(() => '', String);
    expect(refusal).toMatch(isAllowed ? /^$/ : /may not create apps/);
    expect(openRequests).toHaveBeenCalledTimes(Number(isAllowed));
  },
);
