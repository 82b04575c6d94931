import type { RuntimeStorage } from '../../../../../src/interfaces/runtime.ts';
import type { Engine } from '../../../../lib/docker/engine.ts';
import { imageFolderOf, storeFactsOf } from '../../../../lib/docker/image-folder.ts';

/** The parts of `docker system df` that add up to its total. An unknown size is -1. */
type Usage = {
  readonly LayersSize?: number;
  readonly Containers?: readonly { readonly SizeRw?: number }[] | null;
  readonly Volumes?: readonly { readonly UsageData?: { readonly Size: number } | null }[] | null;
  readonly BuildCache?: readonly { readonly Size: number; readonly Shared: boolean }[] | null;
};
/** The client's types lack the option. */
type Counter = { df(options: { readonly abortSignal: AbortSignal }): Promise<Usage> };

/** Asks the Engine, because only root can read its folder. */
export async function engineStorage(engine: Engine): Promise<RuntimeStorage> {
  return {
    folder: await imageFolderOf(await storeFactsOf(engine)),
    async count(abortSignal) {
      const {
        LayersSize = 0,
        Containers,
        Volumes,
        BuildCache,
      } = await (engine as Counter).df({ abortSignal });
      return [
        ...(Containers ?? []).map(({ SizeRw = 0 }) => SizeRw),
        ...(Volumes ?? []).map(({ UsageData }) => UsageData?.Size ?? 0),
        ...(BuildCache ?? []).map(({ Size, Shared }) => (Shared ? 0 : Size)),
      ].reduce((sum, bytes) => sum + Math.max(0, bytes), LayersSize);
    },
  };
}
