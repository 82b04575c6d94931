import { expect, test } from 'vitest';
import { z } from 'zod';
import { createClusterCa } from '../../../agent/api/ca.ts';
import { PlatformApi } from '../../../cli/lib/deploys/import/platform/platform-api.ts';
import { processWorld } from '../../../cli/lib/line/world.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { serve } from '../../lib/outside/servers.ts';

test('an import with a pinned login uses TLS, and shows its token to no other CA', async () => {
  const tls = await certificateFor('elsewhere.example');
  const tokens: unknown[] = [];
  using peer = await serve(({ headers }, response) => {
    tokens.push(headers.authorization);
    response.end('"found"');
  }, tls);
  const ask = (ca: string): Promise<string> => {
    const endpoint = { kind: 'http', base: `http://127.0.0.1:${peer.port}`, token: 'secret', ca } as const;
    return new PlatformApi({ label: 'old', endpoint, loginHint: '' }, processWorld()).get(
      '/apps',
      z.string(),
    );
  };
  expect(await ask(tls.ca)).toBe('found');
  await expect(ask((await createClusterCa()).certPem)).rejects.toThrow('another CA');
  expect(tokens).toEqual(['Bearer secret']);
});
