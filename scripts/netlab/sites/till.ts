import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RolloutResource } from '../../../src/api/sites/rollout.ts';
import type { Box } from './box.ts';
import type { Segment } from './segment.ts';
import { soon } from './steps.ts';
import type { World } from './world.ts';

export const TILL = ['-a', 'till'] as const;
/** Each shop's floating address. */
export const ADDRESS = '192.168.1.50';
/** A live copy may lack the last seconds of writes. */
export const COPY_MS = 15_000;

/** What `app/web.py` answers. */
export type TillState = {
  readonly edition: string;
  readonly id: string | null;
  readonly client: string;
  readonly rows: readonly string[];
  readonly files: readonly string[];
  readonly bytes: number;
};

/** Creates the app with a volume, and returns the folder of its source. */
export async function createTill(world: World, at: Box): Promise<string> {
  const source = join(world.dir, 'source');
  cpSync(join(import.meta.dirname, 'app'), source, { recursive: true });
  await at.api('POST', '/apps', { name: 'till' });
  await at.api('PUT', '/apps/till/buildpack-installations', { updates: [{ buildpack: 'procfile' }] });
  await deployTill(at, source, 'first');
  await at.kith('volumes:create', 'data', '--peer', at.name, ...TILL);
  await at.kith('volumes:mount', 'data', 'web:/app/data', ...TILL);
  return source;
}

export async function deployTill(at: Box, source: string, edition: string): Promise<void> {
  writeFileSync(join(source, 'edition'), `${edition}\n`);
  await at.kith('builds:create', '--source', source, ...TILL);
}

export function rolloutIs(office: Box, state: RolloutResource['state']): Promise<void> {
  return soon(`a rollout that is ${state}`, async () => {
    const rollout = await office.api<RolloutResource>('GET', '/kith/apps/till/rollout');
    assert.equal(rollout.state, state, rollout.message);
  });
}

export async function countReleases(box: Box): Promise<number> {
  return (await box.api<readonly unknown[]>('GET', '/apps/till/releases')).length;
}

/** A client of the till. */
export class Customer {
  readonly #from: Segment;
  readonly #url: string;
  readonly #options: readonly string[];

  constructor(from: Segment, url: string, options: readonly string[] = ['-H', 'Host: till.localhost']) {
    this.#from = from;
    this.#url = url;
    this.#options = options;
  }

  async look(): Promise<TillState> {
    return JSON.parse(await this.#from.curl(...this.#options, this.#url)) as TillState;
  }

  /** Repeats the request until the answer is right. */
  async sees(expected: Partial<TillState>): Promise<void> {
    await soon(`the till at ${this.#url} on ${this.#from.namespace}`, async () => {
      const state = await this.look();
      assert.deepEqual(state, { ...state, ...expected });
    });
  }

  async buys(name: string, receiptBytes: number = 1): Promise<void> {
    const sale = ['-d', '', '-H', `Receipt-Bytes: ${receiptBytes}`, `${this.#url}/${name}`];
    await soon(`the sale of ${name}`, () => this.#from.curl(...this.#options, ...sale));
  }
}
