import { join } from 'node:path';
import type { Logger } from 'pino';
import { z } from 'zod';
import type { SpaceResource } from '../../../src/api/hosts/space.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { Runtime } from '../../../src/interfaces/runtime.ts';
import { diskLevels } from '../../../src/lib/limits/disk-filling.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import type { PeerLoop } from '../peer-loop.ts';
import { REST_TIMES } from './space-survey.ts';

const REST_MS_MIN = 5 * 60_000;
const ANSWER_MS = 5_000;
const NAMED = { countMax: 12, shareMin: 0 };

const spaceService: PeerService<object, SpaceResource> = {
  name: 'space',
  request: z.object({}),
  reply: z.object({
    is_measuring: z.boolean(),
    age_seconds: z.number().nullable(),
    uses: z.array(
      z.object({
        disk: z.string(),
        kind: z.string(),
        name: z.string(),
        mib: z.number(),
        volume: z.object({ app: z.string(), name: z.string() }).exactOptional(),
      }),
    ),
  }),
};

type Parts = {
  readonly loop: Pick<PeerLoop, 'state'>;
  readonly dir: { readonly path: string };
  readonly runtime: Pick<Runtime, 'storage'>;
  readonly mesh: Mesh;
  readonly tasks: Pick<Tasks, 'run'>;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

/** Tells a person what fills a host's disks. It measures only when asked, and answers at once with what it has. */
export class SpaceReport {
  readonly #parts: Parts;
  #uses: SpaceResource['uses'] = [];
  #measuredAt: number | null = null;
  /** Infinity while it measures. */
  #restsUntil = -Infinity;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  serve(): void {
    serve(this.#parts.mesh, spaceService, () => this.#own());
  }

  async of(peer: PeerId): Promise<SpaceResource> {
    const { mesh } = this.#parts;
    return peer === mesh.self ? this.#own() : askPeer(mesh, peer, spaceService, {}, { withinMs: ANSWER_MS });
  }

  #own(): SpaceResource {
    const { loop, tasks } = this.#parts;
    const now = performance.now();
    // A failing disk must not get more work.
    if (now >= this.#restsUntil && (loop.state.own.disk?.trouble ?? 'full') === 'full') {
      this.#restsUntil = Infinity;
      tasks.run('measure the disks', async () => {
        await this.#measure().catch((err: unknown) => this.#parts.log.warn({ err }, 'disks not measured'));
        this.#restsUntil = performance.now() + Math.max(REST_MS_MIN, (performance.now() - now) * REST_TIMES);
      });
    }
    return {
      is_measuring: this.#restsUntil === Infinity,
      age_seconds: this.#measuredAt === null ? null : Math.floor((now - this.#measuredAt) / 1_000),
      uses: this.#uses,
    };
  }

  async #measure(): Promise<void> {
    const { loop, dir, runtime, closing } = this.#parts;
    const { measureSpace } = await import('./measure-space.ts');
    const host = { dir: dir.path, view: loop.state.fold.view, runtime };
    const { spaceTakers } = await import('./space-takers.ts');
    const volumes = new Map(
      (await spaceTakers(host.dir, host.view)).map(({ name, volume }) => [name, volume && { volume }]),
    );
    const isSplit = diskLevels(host.view, loop.state.own).length > 1;
    for (const disk of isSplit ? ['data', 'volumes'] : ['data']) {
      const path = disk === 'data' ? dir.path : join(dir.path, 'volumes');
      for await (const uses of measureSpace(host, path, closing, NAMED)) {
        const others = this.#uses.filter((use) => use.disk !== disk);
        this.#uses = [...others, ...uses.map((use) => ({ ...use, disk, ...volumes.get(use.name) }))];
        this.#measuredAt = performance.now();
      }
    }
  }
}
