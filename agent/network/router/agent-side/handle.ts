import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { RouterHandle } from '../../../../src/interfaces/router.ts';
import { ensureCertificate } from './certificate.ts';
import { RouterClient } from './router-client.ts';
import { type OpenRouterOptions } from './open-options.ts';

/**
 * Adopts the router process left by a previous agent, keeping its ports, or starts a new one. Throws `conflict` if a
 * port is in use.
 */
export async function openRouter(options: OpenRouterOptions): Promise<RouterHandle> {
  await mkdir(join(options.dir, 'router'), { recursive: true, mode: 0o700 });
  await ensureCertificate(options.dir);
  const client = new RouterClient(options);
  await client.start();
  await client.stopOrders.load();
  return client;
}
