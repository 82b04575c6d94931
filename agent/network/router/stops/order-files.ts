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

/** Skips the files that `damagedOrders` names. */
export async function readOrders(dir: string): Promise<readonly StopOrder[]> {
  return (await readAll(dir)).flatMap(({ order }) => order ?? []);
}

/** Returns paths from the data directory. */
export async function damagedOrders(dir: string): Promise<readonly string[]> {
  return (await readAll(dir)).flatMap(({ name, order }) => (order === null ? join('router', name) : []));
}

async function readAll(dir: string): Promise<readonly { name: string; order: StopOrder | null }[]> {
  const names = (await readdir(join(dir, 'router'))).filter((name) => NAME.test(name));
  return Array.fromAsync(names, async (name) => {
    const order = await readFile(join(dir, 'router', name), 'utf8')
      .then((text) => JSON.parse(text) as Partial<StopOrder> | null)
      .catch(() => null);
    return { name, order: isWhole(order) && name === `stop-${order.id}.json` ? order : null };
  });
}

function isWhole(order: Partial<StopOrder> | null): order is StopOrder {
  return typeof order?.by === 'string' && (order.volumes === 'all' || Array.isArray(order.volumes));
}

function pathOf(dir: string, id: string): string {
  return join(dir, 'router', `stop-${id}.json`);
}
