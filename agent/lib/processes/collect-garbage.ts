import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

let collect: NodeJS.GCFunction | undefined;

/** Runs V8's collector. It needs no flag at the start, which a supervisor of an older version would not pass. */
export function collectGarbage(options: NodeJS.GCOptions): void {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as NodeJS.GCFunction;
    // V8 reuses cached code only under the same flags.
    setFlagsFromString('--no-expose-gc');
  }
  collect(options);
}
