import { constants } from 'node:os';
import { connectBare } from '../io/bare-connection.ts';
import { connectDyno, type DynoAddress } from './dyno-connect.ts';
import type { Failure } from '../requests/failures.ts';
import { Wire } from '../io/wire.ts';

/** libuv's `UV_ETIMEDOUT`. */
const TIMED_OUT = -constants.errno.ETIMEDOUT;

/** Like `connectDyno`, but without a `Socket` if possible. Creating one costs more than the kernel's work. */
export function dialDyno(
  address: DynoAddress,
  withinMs: number,
  done: (result: Wire | Failure) => void,
): () => void {
  let isSettled = false;
  const settle = (failure: Failure | null): void => {
    if (isSettled || bare === null) return;
    isSettled = true;
    clearTimeout(timer);
    if (failure !== null) bare.close();
    done(failure ?? new Wire(bare));
  };
  const bare = connectBare(address, (error) =>
    settle(error === 0 ? null : error === TIMED_OUT ? 'timeout' : 'refused'),
  );
  if (bare === null)
    return connectDyno(address, withinMs, (result) =>
      done(typeof result === 'string' ? result : new Wire(result)),
    );
  const timer = setTimeout(settle, withinMs, 'timeout');
  return () => {
    if (isSettled) return;
    isSettled = true;
    clearTimeout(timer);
    bare.close();
  };
}
