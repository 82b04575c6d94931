import { expect, test } from 'vitest';
import { serve } from '../../../agent/lib/peer-service/serve.ts';
import { mirrorService } from '../../../agent/data/live-copies/mirror-service.ts';
import { AgentMirrors } from '../../../agent/data/live-copies/mirrors.ts';
import { AT_B, B, mirrorWith, REF, testDir, twoMeshes, volumeStage } from '../volumes/volume-stage.ts';

test.for([
  ['waits for a holder that has only missed a probe', 'unreachable', 'promoted'],
  ['gives up on a holder that is down', 'down', 'has not confirmed'],
] as const)('a promotion %s', async ([, verdict, outcome]) => {
  const { parts, report, show } = volumeStage();
  const [mesh, holder] = twoMeshes();
  show({ mirror: mirrorWith() });
  serve(holder, mirrorService, async () => report(B, {}, verdict));
  // The takeover arrives only if the agent waits for it.
  const when = async (isOver: () => boolean) => isOver() || show({ place: AT_B });
  const localPeer = { ...parts.localPeer, when };
  const mirrors = new AgentMirrors({ ...parts, localPeer, mesh, countsDir: await testDir() } as never);
  expect(await mirrors.promote(REF).then(() => 'promoted', String)).toContain(outcome);
});
