import { isatty } from 'node:tty';
import type { Logger } from 'pino';
import { JOINING } from '../../../src/api/hosts/joining.ts';
import type { CopyProgress } from '../../hosts/sync/copy-ledger.ts';
import { refuseRequests } from '../refuse-requests.ts';

const LOG_EVERY_MS = 5_000;
const HINT =
  'Wait until it has finished. To give up, stop the agent, delete its data directory and run `kith peers:remove PEER` on a member';

export type JoinStatus = AsyncDisposable & {
  readonly copying: (progress: CopyProgress) => void;
  readonly loading: (step?: string) => void;
};

/** Reports the progress of a join in the log, and as the answer to every request on the API's socket. */
export async function openJoinStatus(socket: string, parent: Logger): Promise<JoinStatus> {
  // A terminal normally shows only warnings, but its user is waiting for this.
  const log = isatty(2) && parent.level === 'warn' ? parent.child({}, { level: 'info' }) : parent;
  let progress = 'connecting';
  const server = await refuseRequests(socket, () => ({
    id: JOINING.id,
    message: JOINING.prefix + progress,
    hint: HINT,
  }));
  const timer = setInterval(() => log.info({ progress }, 'joining the cluster'), LOG_EVERY_MS);
  return {
    copying({ ops, total, obstacle }) {
      progress = `copied ${ops.toLocaleString('en')} of ${total.toLocaleString('en')} ops`;
      if (obstacle !== null) progress += `. ${obstacle}. Retrying`;
    },
    loading(step = 'applying the copied ops') {
      progress = step;
    },
    async [Symbol.asyncDispose]() {
      clearInterval(timer);
      await server[Symbol.asyncDispose]();
    },
  };
}
