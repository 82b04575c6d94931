import type { Logger } from 'pino';
import { REBUILDING } from '../../src/api/hosts/rebuilding.ts';
import type { OnProgress } from '../hosts/snapshots/stored-ops.ts';
import { refuseRequests } from './refuse-requests.ts';

const HINT = 'Wait until it has finished, or use another host';

/** Once `load` reports progress, that progress answers every request on the API's socket. */
export async function withRebuildStatus<Loaded>(
  socket: string,
  log: Logger,
  load: (onProgress: OnProgress) => Promise<Loaded>,
): Promise<Loaded> {
  await using opened = new AsyncDisposableStack();
  let opening = Promise.resolve();
  let message = '';
  const open = async (): Promise<void> => {
    opened.use(await refuseRequests(socket, () => ({ id: REBUILDING.id, message, hint: HINT })));
  };
  try {
    return await load((progress) => {
      if (message === '')
        opening = open().catch((err: unknown) => log.warn({ err }, 'cannot report progress'));
      message = REBUILDING.prefix + progress;
    });
  } finally {
    await opening;
  }
}
