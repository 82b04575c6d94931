import { ENGINES } from '../../lib/databases/engines.ts';
import type { ServerStatus } from './status-types.ts';

type Named = Pick<ServerStatus, 'app' | 'engine' | 'extra'>;

/** What stands for `:provider` in the paths of a server's status, follower and switch. */
export function serverKey({ app, engine, extra }: Named): string {
  return extra ? app.name : ENGINES[engine].provider;
}

export function serverCommand({ app, engine, extra }: Named, verb: 'follow' | 'switch'): string {
  return `kith ${ENGINES[engine].topic}:${verb}${extra ? ` -a ${app.name}` : ''}`;
}
