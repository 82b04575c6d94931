/* One file for each order to stop dynos. The router adds them, and the agent removes them. */
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile, syncFolder } from '../../../../outside/replace.ts';
import type { StopOrder } from '../../../../src/network/routing/stop-request.ts';

const NAME = /^stop-[\w-]+\.json$/;

export function storeOrder(dir: string, order: StopOrder): Promise<void> {
  return replaceFile(pathOf(dir, order.id), JSON.stringify(order));
}

export async function removeOrder(dir: string, id: string): Promise<void> {
  await rm(pathOf(dir, id), { force: true });
  await syncFolder(join(dir, 'router'));
}

/** Skips a damaged file, which must not keep the agent from starting. */
export async function readOrders(dir: string): Promise<readonly StopOrder[]> {
  const names = (await readdir(join(dir, 'router'))).filter((name) => NAME.test(name));
  const read = await Promise.allSettled(
    names.map(async (name) => JSON.parse(await readFile(join(dir, 'router', name), 'utf8')) as StopOrder),
  );
  return read.flatMap((each) => (each.status === 'fulfilled' && isWhole(each.value) ? each.value : []));
}

function isWhole(order: Partial<StopOrder> | null): boolean {
  return typeof order?.id === 'string' && (order.volumes === 'all' || Array.isArray(order.volumes));
}

function pathOf(dir: string, id: string): string {
  return join(dir, 'router', `stop-${id}.json`);
}
