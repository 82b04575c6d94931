import { z } from 'zod';
import type { AppId, ProcessType } from '../../../../src/ids.ts';
import { serve } from '../../../lib/peer-service/serve.ts';
import type { PeerService } from '../../../lib/peer-service/service.ts';
import { idShape } from '../../../lib/peer-service/shapes.ts';
import type { DeclaredKeeper, DeclaredKeeperParts, Kind } from './declared-keeper.ts';

export type Declared = Pick<DeclaredKeeper, 'beforeStart' | 'afterEnd'>;

/** Answers whether that host makes the volumes. */
const service: PeerService<Kind, boolean> = {
  name: 'unkept-declared',
  request: z.object({ app: idShape<AppId>(), type: idShape<ProcessType>() }),
  reply: z.boolean(),
};

/** Loads the keeper once a dyno runs an image. */
export function openDeclared(parts: Omit<DeclaredKeeperParts, 'service'>): Declared {
  let loading: Promise<DeclaredKeeper> | undefined;
  const keeper = (): Promise<DeclaredKeeper> =>
    (loading ??= import('./declared-keeper.ts').then(
      (each) => new each.DeclaredKeeper({ ...parts, service }),
    ));
  serve(parts.mesh, service, async (kind) => (await keeper()).order(kind, null));
  return {
    beforeStart: async (...args) => (await keeper()).beforeStart(...args),
    async afterEnd(dyno) {
      if (parts.trash.untaken().get(dyno)?.format === 'image') await (await keeper()).afterEnd(dyno);
    },
  };
}
