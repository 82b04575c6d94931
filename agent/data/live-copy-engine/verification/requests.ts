import { z } from 'zod';

function makeShapes() {
  const spot = z.object({ id: z.int(), chunk: z.int() });
  /** `data` is base64, and null if the chunk cannot be read. A chunk is `changed` if the index may be out of date. */
  const reading = z.object({
    state: z.enum(['whole', 'damaged', 'changed']),
    data: z.string().nullable(),
    token: z.string(),
  });
  /** `names` reads only files with unexpected times. A backup at `at` reads those that have changed since its parent. */
  const scope = z.union([
    z.enum(['all', 'names']),
    z.object({ since: z.number().nullable(), at: z.number() }),
  ]);
  return {
    request: z.discriminatedUnion('do', [
      z.object({
        do: z.literal('inspect'),
        from: spot,
        scope,
        limitMs: z.number(),
        bytesMax: z.number(),
        /** The step belongs to a verification that began this long ago. */
        walkMs: z.number().optional(),
        /** Leaves out the contents that the last such verification has covered. */
        skipsVerified: z.boolean().optional(),
      }),
      // Only to the writer.
      z.object({ do: z.literal('measure'), from: spot, to: spot.nullable() }),
      z.object({ do: z.literal('list'), after: spot }),
      z.object({ do: z.literal('read'), spot }),
      z.object({ do: z.literal('plan'), spot, other: reading }),
      z.object({ do: z.literal('write'), spot, data: z.string(), until: z.number().nullable() }),
      z.object({ do: z.literal('note'), text: z.string().nullable() }),
    ]),
    replies: {
      inspect: z.object({ next: spot.nullable(), bytes: z.number(), found: z.int() }),
      measure: z.number(),
      list: z.array(spot.extend({ path: z.string() })),
      read: reading,
      plan: z.string().nullable(),
      write: z.boolean(),
      note: z.string(),
    },
  };
}

type Shapes = ReturnType<typeof makeShapes>;
/** What the verifier asks of either side. `inspector.ts` explains each request. */
export type Request = z.infer<Shapes['request']>;
export type Replies = { [Name in Request['do']]: z.infer<Shapes['replies'][Name]> };
export type Ask = <R extends Request>(request: R) => Promise<Replies[R['do']]>;
export type Inspection = Extract<Request, { do: 'inspect' }>;
export type Scope = Inspection['scope'];

let shapes: Shapes | undefined;

export function parseRequest(data: Buffer): Request {
  return (shapes ??= makeShapes()).request.parse(JSON.parse(data.toString()));
}

export function parseReply<R extends Request>(request: R, data: Buffer): Replies[R['do']] {
  return (shapes ??= makeShapes()).replies[request.do].parse(JSON.parse(data.toString())) as Replies[R['do']];
}
