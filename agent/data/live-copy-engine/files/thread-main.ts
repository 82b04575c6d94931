/* Runs the blocking file work for `../file-thread.ts`. */
import { parentPort } from 'node:worker_threads';
import { MirrorFiles } from './mirror-files.ts';
import { SourceFiles } from './source-files.ts';

const CLASSES = { mirror: MirrorFiles, source: SourceFiles } as const;
const SQLITE_FULL = 13;

export type Classes = typeof CLASSES;
export type Request = {
  readonly object: number;
  /** Set in an object's first request. */
  readonly create: { readonly kind: keyof Classes; readonly argument: unknown } | null;
  readonly method: string;
  readonly values: readonly unknown[];
};
export type Response =
  | { readonly value: unknown }
  | {
      readonly error: {
        readonly message: string;
        readonly stack: string | undefined;
        readonly code: string | undefined;
      };
    };

const objects = new Map<number, MirrorFiles | SourceFiles>();

function perform({ object, create, method, values }: Request): unknown {
  if (create !== null) objects.set(object, new CLASSES[create.kind](create.argument as never));
  const target = objects.get(object);
  if (method === 'close') objects.delete(object);
  if (target === undefined) throw new Error('The files are closed');
  return Reflect.apply(Reflect.get(target, method) as () => unknown, target, values);
}

function answer(request: Request): Response {
  try {
    return { value: perform(request) };
  } catch (thrown) {
    const { message, stack, code, errcode } = thrown as NodeJS.ErrnoException & { errcode?: number };
    return { error: { message, stack, code: errcode === SQLITE_FULL ? 'ENOSPC' : code } };
  }
}

parentPort?.on('message', (requests: readonly Request[]) => {
  const responses = requests.map(answer);
  const moved = responses.flatMap((each) =>
    'value' in each && each.value instanceof Uint8Array ? (each.value.buffer as ArrayBuffer) : [],
  );
  parentPort?.postMessage(responses, moved);
});
