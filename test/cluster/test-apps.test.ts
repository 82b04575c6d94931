import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tryApp } from '../../scripts/lib/try-app.ts';
import type { NeedName } from '../helpers/needs.ts';
import { useCluster } from './cluster.ts';

/** One quick-to-build app per bundled buildpack. `npm run apps` tests all apps. */
const FAST: Readonly<Record<string, NeedName[]>> = {
  express: [],
  go: ['go'],
  php: ['php'],
  procfile: ['python'],
  python: ['pip'],
  ruby: ['ruby'],
  static: [],
};

const cluster = useCluster(1);

for (const [name, tags] of Object.entries(FAST)) {
  test(`builds and serves test/apps/${name}`, { timeout: 480_000, tags }, async () => {
    // Reuse the precompiled standard library. Recompiling it takes 30 s.
    const config = name === 'go' ? ['GOFLAGS=-trimpath=false'] : [];
    const { agent } = cluster.peer('ash');
    const { fault, lines } = await tryApp(agent, name, join(cluster.dir, 'source'), config);
    expect(fault, lines.join('\n')).toBeNull();
  });
}
