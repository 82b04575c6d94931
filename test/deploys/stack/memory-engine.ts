import { Readable } from 'node:stream';
import type { EngineImage } from '../../../agent/lib/docker/stack-engine.ts';

/** A fake Engine that keeps its images in memory. */
export class MemoryEngine {
  readonly images = new Map<string, EngineImage>();
  readonly pulled: string[] = [];
  refusal: Error | null = null;

  async image(name: string): Promise<EngineImage | null> {
    return this.images.get(name) ?? null;
  }

  async import(name: string, blob: string): Promise<void> {
    if (this.refusal !== null) throw this.refusal;
    this.images.set(name, { blob });
  }

  async pull(name: string): Promise<void> {
    if (this.refusal !== null) throw this.refusal;
    this.pulled.push(name);
    this.images.set(name, { blob: null });
  }

  pack(name: string): Readable {
    return Readable.from([name]);
  }

  async share<Stored extends { readonly id: string }>(
    name: string,
    store: (packed: Readable) => Promise<Stored>,
  ): Promise<Stored> {
    const stored = await store(Readable.from([name]));
    this.images.set(name, { blob: stored.id });
    return stored;
  }
}
