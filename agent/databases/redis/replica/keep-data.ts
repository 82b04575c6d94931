import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { Stamp } from '../../../../src/databases/redis/stamps.ts';
import type { ReplicaDyno } from '../../../../src/interfaces/replicas.ts';

const KEEP_MS = 3_600_000;

/** The agent sends the script, because the server's own may be older. The mark saves the next agent a second copy. */
const KEEP = `set -e
exec 2>&1
cd "$HOME/data"
umask 077
exec 8<redis
flock 8
if ! grep -qsxF "$STAMP" redis/kept; then
  trap 'rm -rf redis-keeping' EXIT
  rm -rf redis-keeping
  mkdir redis-keeping
  cp -R --reflink=auto redis/appendonlydir redis/users.acl redis-keeping
  find redis-keeping -exec sync {} +
  mv -T redis-keeping "redis-kept-$(date -u +%Y%m%dT%H%M%S)"
  sync .
  echo "$STAMP" >redis/kept
fi
echo kept`;

/** Copies the files of a server that is not writing to them. `agent/databases/kept-data.ts` moves them out of the volume. */
export async function keepData(dyno: ReplicaDyno, { timeline, number }: Stamp): Promise<void> {
  const { stdio } = await dyno.exec({ command: KEEP, env: { STAMP: `${timeline}:${number}` }, tty: null });
  const said = await text(addAbortSignal(AbortSignal.timeout(KEEP_MS), stdio));
  if (!/^kept$/m.test(said)) throw new Error(said.trim());
}
